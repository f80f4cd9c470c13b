/* The rule for one-sided reads of a replicated structure; docs/design/DESIGN-CLUSTER.md states it in words.
 *
 * Raft is taken as correct: there is one committed log, to which only the leader of the current term appends. A node learns nothing
 * about terms except by applying that log, so a deposed leader goes on as if it led, and any step of any node may be delayed for ever.
 * Time passes in ticks. The clocks of the reader and of the node that grants may together lose one tick to the new leader's.
 *
 * Each of the macros NO_WAIT, NO_DRIFT_MARGIN, NO_GATE_TERM, NO_FINAL_CHECK and NO_WAIT_AFTER_SNAPSHOT removes one part of the rule. */

#define NODES 2
#define TERMS 3
#define ENTRIES 5
#define D 2
#ifdef NO_DRIFT_MARGIN
#define WAIT D
#else
#define WAIT (D + 1)
#endif

mtype = { EMPTY, WRITE, AUTHORITY };

mtype kind[ENTRIES];
byte termOf[ENTRIES];
byte length = 1;
byte writes;
byte term = 1;
byte leader = 0;

typedef Node {
    byte applied;
    byte value;       /* the number of writes in the memory that clients read */
    byte wait;        /* ticks until the authorities that it has applied are over */
    byte gate;        /* the term in which it has passed the gate */
    mtype proposal;   /* what it has in flight */
    byte position;    /* where that is in the log, counting from 1 */
    byte written;     /* the value that its write makes */
    byte proposed;    /* ticks that are left of D since the proposal began */
    byte published;   /* ticks that are left of its authority */
    byte publishedIn  /* the term of that */
}
Node node[NODES];

byte newest;          /* the newest value that a completed write or read has shown */
byte held;            /* ticks that are left of the reader's authority */
byte source, heldIn;
bool hasDrifted;

#define me node[i]
#ifdef NO_WAIT
#define hasWaited true
#else
#define hasWaited (me.wait == 0)
#endif
#define down(timer) timer = (timer > 0 -> timer - 1 : 0)

inline forgetProposal() {
    me.proposal = 0; me.position = 0; me.written = 0; me.proposed = 0
}

inline applyNext() {
    if
    :: kind[me.applied] == WRITE -> me.value++
    :: kind[me.applied] == AUTHORITY -> me.wait = WAIT
    :: else
    fi;
    me.applied++
}

proctype Replica(byte i) {
end:
    do
    :: d_step { term < TERMS && length < ENTRIES ->
            term++; leader = i; kind[length] = EMPTY; termOf[length] = term; length++ }
    :: d_step { me.applied < length -> applyNext() }
    /* It passes the gate when it has applied the entry with which it began its term, and has waited. */
    :: d_step { me.applied > 0 && leader == i && termOf[me.applied - 1] == term && me.gate != term && me.proposal == 0 && hasWaited ->
            me.gate = term }
    :: d_step { me.gate > 0 && me.proposal == 0 -> me.proposal = WRITE }
    :: d_step { me.gate > 0 && me.proposal == 0 -> me.proposal = AUTHORITY; me.proposed = D }
    :: d_step { me.proposal != 0 && me.position == 0 && leader == i && length < ENTRIES ->
            kind[length] = me.proposal; termOf[length] = term; length++; me.position = length;
#ifndef NO_GATE_TERM
            if
            :: me.gate != term -> kind[length - 1] = EMPTY; forgetProposal()
            :: else
            fi;
#endif
            if
            :: me.proposal == WRITE -> writes++; me.written = writes
            :: else
            fi }
    :: d_step { me.position > 0 && me.applied >= me.position ->
            if
            :: me.proposal == WRITE -> newest = (me.written > newest -> me.written : newest)
            :: else -> me.published = me.proposed; me.publishedIn = me.gate
            fi;
            forgetProposal() }
    /* It loads a snapshot, and so does not know when the authorities in it began. */
    :: d_step { me.applied < length ->
            do
            :: me.applied < length -> me.value = me.value + (kind[me.applied] == WRITE); me.applied++
            :: else -> break
            od;
#ifndef NO_WAIT_AFTER_SNAPSHOT
            me.wait = WAIT;
#endif
            forgetProposal() }
    od
}

proctype Clock() {
    byte i;
end:
    do
    :: d_step { for (i : 0 .. NODES - 1) { down(me.wait); down(me.proposed); down(me.published) }; i = 0; down(held) }
    :: d_step { !hasDrifted -> hasDrifted = true; for (i : 0 .. NODES - 1) { down(me.wait) }; i = 0 }
    od
}

proctype Reader() {
    byte floor, seen;
end:
    do
    :: d_step { node[0].published > 0 -> source = 0; held = node[0].published; heldIn = node[0].publishedIn }
    :: d_step { node[1].published > 0 -> source = 1; held = node[1].published; heldIn = node[1].publishedIn }
    /* It reads under an authority that it has known, even one that has ended, and may renew that before it checks. */
    :: d_step { heldIn > 0 -> floor = newest; seen = node[source].value };
       d_step {
           if
           :: node[source].publishedIn == heldIn && node[source].published > held -> held = node[source].published
           :: else
           fi;
           if
#ifndef NO_FINAL_CHECK
           :: held == 0
#endif
           :: else -> assert(seen >= floor); newest = (seen > newest -> seen : newest)
           fi;
           floor = 0; seen = 0
       }
    od
}

init {
    atomic { kind[0] = EMPTY; termOf[0] = 1; run Replica(0); run Replica(1); run Clock(); run Reader() }
}
