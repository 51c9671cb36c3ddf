/*
 * Which of two hosts gets one VM, after a restore or a forced start without the service. spin tries every order of a few operations and
 * any number of messages. A message is lost or late for as long as its step is not taken.
 *
 *     spin -run -E starts.pml               the rule: a running guest wins, and epochs only break ties
 *     spin -DONLY_EPOCHS -run -E starts.pml without it, "errors: 1"; spin -DONLY_EPOCHS -t -p starts.pml then prints the steps
 *
 * spin leaves files in the current folder, so run it on a copy. -DNO_FORCE and -DNO_RESTORE leave out those operations.
 */
#define OPERATIONS 5
#define other (1 - h)

/* The service. A start takes its epoch from the clock, which leaves room between two starts. */
byte clock = 4, owner, epoch = 4, ownerInBackup, epochInBackup = 4;
bool held[2], awaited[2], heldInBackup[2];

/* The agents. `startedAt` is 0 unless the guest has started without the service. */
bool cached[2], mayClaim[2], runs[2];
byte known[2], startedAt[2];

/* What has really happened. `entitled`: the guest was forced, or has seen a restore, and no second guest has contested that. */
byte operations, lastStart;
bool entitled[2], isRestored;

#define operation (operations < OPERATIONS)
#define isRecovering (awaited[0] || awaited[1])
#ifdef ONLY_EPOCHS
#define canClaim(x) false
#else
#define canClaim(x) mayClaim[x]
#endif

inline tick() { operations++; clock = clock + 4 }
inline boot(at) { tick(); runs[h] = true; startedAt[h] = at; lastStart = h; mayClaim[h] = false; entitled[h] = false }
inline take(next) { held[other] = held[other] || owner == other; owner = h; epoch = next; known[h] = next; cached[h] = true }

proctype host(byte h) {
  do
  /* A start through the service; only a forced one takes the VM from the other host. */
  :: d_step { operation && !runs[h] && owner == h && !isRecovering -> boot(0); take(clock) }
  :: d_step { operation && !runs[h] && !runs[other] && owner == other -> boot(0); take(clock) }
  /* A start without the service: from the cache, or by force. */
  :: d_step { operation && !runs[h] && cached[h] -> boot(clock) }
#ifndef NO_FORCE
  :: d_step { operation && !runs[h] && !runs[other] -> boot(clock); mayClaim[h] = true; entitled[h] = true }
#endif
  :: d_step { operation && runs[h] -> operations++; runs[h] = false; startedAt[h] = 0; mayClaim[h] = false; entitled[h] = false }
  /* ippool vm move --force, which changes no epoch. */
  :: d_step { operation && owner == other && !runs[other] -> operations++; held[other] = true; owner = h }
  /* The agent reads its feed, and confirms a hold that no guest needs. */
  :: d_step { !awaited[h] && owner == h && !isRecovering -> cached[h] = true; known[h] = epoch }
  :: d_step { !awaited[h] && owner == other -> cached[h] = false; held[h] = held[h] && runs[h] }
  /* After a restore, it registers what it has cached. */
  :: d_step { awaited[h] ->
       mayClaim[h] = startedAt[h] > 0;
#ifndef ONLY_EPOCHS
       if :: runs[h] && cached[h] -> known[h]++ :: else fi;
#endif
       if
       :: cached[h] && known[h] >= epoch && (known[h] > epoch || !held[h]) -> take(known[h])
       :: else -> cached[h] = cached[h] && owner == h; held[h] = held[h] || runs[h]
       fi;
       awaited[h] = false
     }
  /* A guest that has started without the service claims its VM once. The service asks the other host whether it runs the VM. */
  :: d_step { canClaim(h) && !awaited[h] && (owner == other || !isRecovering) ->
       if
       :: owner == other && runs[other] -> entitled[h] = false
       :: owner == other && !runs[other] && startedAt[h] > epoch -> take(startedAt[h])
       :: else
       fi;
       mayClaim[h] = false
     }
  /* Once both hosts have had their say, the only guest of the VM has it, unless the VM has started elsewhere since. */
  :: d_step { entitled[h] && lastStart == h && !runs[other] && !isRecovering && !canClaim(h) -> assert(owner == h) }
  od
}

init {
  atomic { cached[0] = true; known[0] = epoch; run host(0); run host(1) }
#ifndef NO_RESTORE
  do
  :: d_step { !isRestored -> ownerInBackup = owner; epochInBackup = epoch; heldInBackup[0] = held[0]; heldInBackup[1] = held[1] }
  :: d_step { !isRestored ->
       isRestored = true; owner = ownerInBackup; epoch = epochInBackup;
       held[0] = heldInBackup[0]; held[1] = heldInBackup[1]; awaited[0] = true; awaited[1] = true;
       entitled[0] = runs[0]; entitled[1] = runs[1]
     }
  od
#endif
}
