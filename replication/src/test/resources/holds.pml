/* The rule by which a client relies on a hold; docs/design/DESIGN-STRUCTURES.md states it in words.
 *
 * One client follows the rule, with one ticket at a time. Its rivals join and leave the line at will, and work as soon as the arbiter has
 * granted them the name. So they also stand for the client's own earlier tickets, and for any number of clients that follow the rule.
 *
 * Any step may be delayed for ever, which covers pauses of the client and of the arbiter. A call may be lost before or after it is
 * served, and an acquisition may be served again at any later time. Raft is taken as correct. Time passes in ticks, with the worst drift:
 * the client's clock is 10 % slow, and the arbiter's 10 % fast. The client's term is rounded up, and the arbiter's wait down.
 *
 * Each of the macros FROM_RESPONSE, NO_MARGIN, NO_NEW_COUNT, STALE_GRANT, REVIVAL, STALE_EXPIRY and NO_BAR breaks one part of the rule. */

#ifndef TICK_MILLIS
#define TICK_MILLIS 2500
#endif
#define TERM_MILLIS 4500
#ifdef NO_MARGIN
#define WAIT_MILLIS TERM_MILLIS
#else
#define WAIT_MILLIS (TERM_MILLIS * 11 / 9)
#endif
#define TERM ((TERM_MILLIS * 10 / 9 + TICK_MILLIS - 1) / TICK_MILLIS)
#define WAIT (WAIT_MILLIS * 10 / 11 / TICK_MILLIS)
#define RIVALS 2
#define PLACES 2
#define RESTARTS 1

mtype = { UNKNOWN, CONFIRMED, HANDED_OUT, SENT, SERVED };

/* The arbiter. The first in line holds the name once it is granted. */
byte ahead, behind;   /* the rivals before and after the client's claim; all are ahead if there is none */
byte place;           /* of the client's claim, or 0 */
byte lastPlace;
bool isGranted;
byte wait;            /* ticks until the leader may propose the end of the client's term */
bool isExpiring;      /* such a proposal is in flight, and has the stamp of the last renewal */
byte bar;             /* ticks for which a restarted arbiter grants nothing */
byte restarts;
bool mayRepeat;       /* the network has a copy of an acquisition */

/* Tokens grow through a restart, while places begin again. */
#define tokenOfClaim (place != 0 && ahead == 0 && isGranted -> restarts * PLACES + place : 0)

/* The client. */
mtype state = UNKNOWN;
byte knownPlace, token;
byte left;            /* ticks that are left of its term */

typedef Call {
    mtype phase;
    byte rest;        /* ticks that are left of a term from when it was sent */
    bool isStale;     /* the claim has been confirmed anew since */
    byte itsPlace;
    byte itsToken
}
Call ask, renewal, watch;

#define down(timer) timer = (timer > 0 -> timer - 1 : 0)
#define isInLine (state == CONFIRMED && token == 0)
#ifdef FROM_RESPONSE
#define termBy(call) TERM
#else
#define termBy(call) call.rest
#endif
#ifdef STALE_GRANT
#define isForThisPlace true
#else
#define isForThisPlace (!watch.isStale)
#endif
#ifdef REVIVAL
#define isInTime true
#define isPresent (place != 0)
#else
#define isInTime (left > 0)
#define isPresent (place != 0 && (renewal.itsToken == 0 || renewal.itsToken == tokenOfClaim))
#endif

inline forget(call) {
    call.phase = 0; call.rest = 0; call.isStale = false; call.itsPlace = 0; call.itsToken = 0
}

inline stamp() {
    wait = WAIT;
#ifndef STALE_EXPIRY
    isExpiring = false
#endif
}

inline acquire() {
    if
    :: place == 0 -> lastPlace++; place = lastPlace
    :: else
    fi;
    stamp()
}

inline dropClaim() {
    ahead = ahead + behind; behind = 0; place = 0; wait = 0; isExpiring = false
}

inline doubt() {
    state = UNKNOWN; knownPlace = 0; token = 0; left = 0
}

active proctype Arbiter() {
end:
    do
    :: d_step { !isGranted && bar == 0 && (ahead > 0 || place != 0) -> isGranted = true }
    :: d_step { ask.phase == SENT && mayRepeat && (place != 0 || lastPlace < PLACES) ->
            acquire(); ask.phase = SERVED; ask.itsPlace = place; ask.itsToken = tokenOfClaim }
    :: d_step { mayRepeat && (place != 0 || lastPlace < PLACES) -> acquire() }
    :: d_step { renewal.phase == SENT ->
            renewal.phase = SERVED; renewal.itsPlace = isPresent; renewal.itsToken = 0;
            if
            :: place != 0 -> stamp()
            :: else
            fi }
    :: d_step { watch.phase == SENT && tokenOfClaim != 0 -> watch.phase = SERVED; watch.itsPlace = place; watch.itsToken = tokenOfClaim }
    :: d_step { place != 0 && wait == 0 -> isExpiring = true }
    :: d_step { isExpiring -> isGranted = isGranted && ahead > 0; dropClaim() }
    /* A new leader has the claims, but the stamps say nothing on its clock. Its predecessor's proposal may still commit. */
#ifdef NO_NEW_COUNT
    :: d_step { place != 0 -> wait = 0 }
#else
    :: d_step { place != 0 -> wait = WAIT }
#endif
    /* A volatile arbiter forgets all, and the requests on their way to it are lost. Its responses may still arrive. */
    :: d_step { restarts < RESTARTS ->
            restarts++; dropClaim(); ahead = 0; lastPlace = 0; isGranted = false; mayRepeat = false;
#ifndef NO_BAR
            bar = WAIT
#endif
       }
    od
}

active proctype Client() {
end:
    do
    /* It sends an acquisition, or sends it again and then heeds only the response to that. */
    :: d_step { state == UNKNOWN ->
            ask.rest = (ask.phase == 0 -> TERM : ask.rest); ask.phase = SENT; ask.itsPlace = 0; ask.itsToken = 0; mayRepeat = true }
    :: d_step { ask.phase == SERVED ->
            state = CONFIRMED; knownPlace = ask.itsPlace; token = ask.itsToken; left = termBy(ask); forget(ask);
            renewal.isStale = renewal.phase != 0; watch.isStale = watch.phase != 0 }
    :: d_step { state != UNKNOWN && renewal.phase == 0 -> renewal.phase = SENT; renewal.rest = TERM; renewal.itsToken = token }
    :: d_step { renewal.phase == SERVED ->
            if
            :: renewal.isStale || state == UNKNOWN
            :: else ->
                if
                :: renewal.itsPlace != 0 && isInTime -> left = (termBy(renewal) > left -> termBy(renewal) : left)
                :: else -> left = 0
                fi
            fi;
            forget(renewal) }
    :: d_step { isInLine && watch.phase == 0 -> watch.phase = SENT }
    :: d_step { watch.phase == SERVED ->
            token = (isInLine && isForThisPlace && watch.itsPlace == knownPlace -> watch.itsToken : token); forget(watch) }
    :: d_step { ask.phase != 0 -> forget(ask) }
    :: d_step { renewal.phase != 0 -> forget(renewal) }
    :: d_step { watch.phase != 0 -> forget(watch) }
    :: d_step { state == CONFIRMED -> doubt() }
    :: d_step { state == CONFIRMED && token != 0 && left > 0 -> state = HANDED_OUT }
    /* It releases, gives up or has lost the hold. What the arbiter has of the ticket is one more rival from now on. */
    :: d_step { ahead + behind + (place != 0) <= RIVALS ->
            ahead = ahead + (place != 0); dropClaim(); lastPlace = 0; mayRepeat = false;
            doubt(); forget(ask); forget(renewal); forget(watch) }
    od
}

active proctype Rivals() {
end:
    do
    :: d_step { ahead + behind < RIVALS ->
            if
            :: place == 0 -> ahead++
            :: else -> behind++
            fi }
    :: d_step { ahead > 0 -> ahead--; isGranted = false }
    :: d_step { ahead > 1 -> ahead-- }
    :: d_step { behind > 0 -> behind-- }
    :: d_step { ahead > 0 && isGranted -> assert(state != HANDED_OUT || left == 0) }
    od
}

active proctype Clock() {
end:
    do
    :: d_step { down(left); down(ask.rest); down(renewal.rest); down(wait); down(bar) }
    od
}
