/* The rule for mapped reads; docs/design/DESIGN-MEMORY.md states it in words. authority.pml has the further rule for a replicated structure.
 *
 * One key has one slot and two blocks. The engine writes a block, links it, and reuses the other at once, for this key or for another.
 * A one-sided client's blocks are reused after a pass of the control thread instead. The node may stop for good or for a while, and a
 * successor then takes over. It may also hand the structure over itself. The reader takes each step at any time, and its clock is behind
 * the node's.
 *
 * Each of the macros NO_BLOCK_CHECK, NO_PASS_CHECK, NO_LAYOUT_CHECK, NO_DEADLINE, NO_WAIT, NO_LEAD and NO_SESSION_CHECK removes one part. */

#define VALUES 3
#define EVENTS 2
#define TICKS 5
#define VALIDITY 2
#define SHIFT 1
#define FOREIGN 99

byte block[2] = 1;    /* a value of the key, or another key's bytes */
bit slot;
byte time, passed, retired[2];
bit layout;
byte now = SHIFT;     /* the node's clock */
byte deadline;
byte stoppedAt;
bool isStopped, isReplaced, isConnected = true;
byte written = 1;
byte newest = 1;      /* the newest value that a completed write or read has shown */

proctype Node() {
    bit old;
end:
    do
    :: d_step { !isStopped -> deadline = now + VALIDITY }
    :: d_step { !isStopped && !isReplaced && written < VALUES && time < EVENTS -> written++; block[1 - slot] = written };
       d_step { old = slot; slot = 1 - slot };
       if
       :: d_step { retired[old] = time + 1 }
       :: d_step { passed = time + 1 }
       fi;
       d_step { time++; newest = (written > newest -> written : newest) };
       d_step { block[old] = FOREIGN; old = 0 }
    /* A move or a destroy. */
    :: d_step { !isStopped && !isReplaced -> layout = 1 };
       d_step { isReplaced = true }
    :: d_step { !isStopped && !isReplaced -> isStopped = true; stoppedAt = now }
    /* A discarded node that comes back does not know. A client that has compared rosters meanwhile has ended its session there. */
    :: d_step { isStopped && (!isReplaced || !isConnected) -> isStopped = false }
    od
}

proctype Successor() {
end:
    do
#ifdef NO_WAIT
    :: d_step { isStopped && !isReplaced -> isReplaced = true }
#else
    :: d_step { isStopped && !isReplaced && now >= stoppedAt + VALIDITY -> isReplaced = true }
#endif
    :: d_step { isReplaced -> newest = VALUES + 1 }
    :: d_step { isReplaced -> isConnected = false }
    :: d_step { now < TICKS -> now++ }
    od
}

proctype Reader() {
    byte lead, asked, floor, since, seen;
    bit from;
    bool isValid;
    /* It notes its clock, and the node then reads its own. */
    asked = now - SHIFT;
#ifndef NO_LEAD
    lead = now - asked;
#endif
    asked = 0;
end:
    do
    :: d_step { floor = newest; isValid = true };
       since = time;
       from = slot;
       seen = block[from];
#ifndef NO_BLOCK_CHECK
       isValid = isValid && retired[from] <= since;
#endif
#ifndef NO_PASS_CHECK
       isValid = isValid && passed <= since;
#endif
#ifndef NO_DEADLINE
       asked = now - SHIFT + lead;
       d_step { isValid = isValid && asked < deadline; asked = 0 };
#endif
#ifndef NO_LAYOUT_CHECK
       isValid = isValid && layout == 0;
#endif
#ifndef NO_SESSION_CHECK
       isValid = isValid && isConnected;
#endif
       d_step {
           if
           :: isValid -> assert(seen != FOREIGN && seen >= floor); newest = (seen > newest -> seen : newest)
           :: else
           fi;
           floor = 0; since = 0; from = 0; seen = 0; isValid = false
       }
    od
}

init {
    atomic { run Node(); run Successor(); run Reader() }
}
