import type { LeasePort } from '@idunn/authority';
import type { Joining } from '../../supervisor/joining.ts';

/**
 * Wraps a lease so that its row moves only while none of the holder's joined processes runs (I1). A new epoch fences
 * the main program, which checks the row, but joined processes do not check it. After the move, the row keeps new ones
 * from starting.
 */
export function fencingJoined(lease: LeasePort, workload: Pick<Joining, 'withoutJoined'>): LeasePort {
  return {
    // The methods are listed one by one, because a spread would lose the methods of a class.
    prepare: (state) => lease.prepare(state),
    read: (state) => lease.read(state),
    writeNonce: (state, nonce) => lease.writeNonce(state, nonce),
    sync: (state) => lease.sync(state),
    readClaim: (state) => lease.readClaim(state),
    writeClaim: (state, claim, over) => lease.writeClaim(state, claim, over),
    ...(lease.adopt === undefined ? {} : { adopt: lease.adopt.bind(lease) }),
    ...(lease.look === undefined ? {} : { look: lease.look.bind(lease) }),
    ...(lease.mark === undefined ? {} : { mark: lease.mark.bind(lease) }),
    ...(lease.openRole === undefined ? {} : { openRole: lease.openRole.bind(lease) }),
    ...(lease.lockOut === undefined ? {} : { lockOut: lease.lockOut.bind(lease) }),
    ...(lease.writers === undefined ? {} : { writers: lease.writers.bind(lease) }),
    async swap(state, request) {
      const holder = request.from.activation;
      if (holder === null) return lease.swap(state, request);
      // Requests are held meanwhile, so joined processes get only half of the handover's deadline.
      const moved = await workload.withoutJoined(holder, request.deadlineMs / 2, () => lease.swap(state, request));
      if (moved.kind === 'seen') return moved.value;
      // A joined process may have survived. The lease can move anyway if the database server locks it out (P1).
      if (state.fence === 'sessions-ended') return lease.swap(state, request);
      return { kind: 'unknown', because: moved.kind === 'unknown' ? moved.because : 'its joined processes live on' };
    },
  };
}
