import { Digest, Prose } from '../components/index.ts';
import type { ActionOf } from './action.ts';
import { Dialog, type FormProps } from './dialog.tsx';
import { waitingOrder } from './orders.ts';
import { Ahead } from './planned.tsx';

/** Takes the version that waits for a look live, or discards it. */
export function DecideWaiting({ action, onClose }: FormProps<ActionOf<'go-live' | 'discard'>>) {
  const { kind, target, waiting } = action;
  const isRisky = kind === 'go-live' && waiting.stoppedBy !== undefined;
  return (
    <Dialog action={action} order={waitingOrder(action)} isRisky={isRisky} onClose={onClose}>
      {isRisky && (
        <p className="notice warn">
          <Prose
            text={`${waiting.needs ? '' : 'The rehearsal would have stopped this version: '}${waiting.stoppedBy}`}
          />
        </p>
      )}
      {kind === 'go-live' ? (
        <>
          <p>
            Deploys exactly the build of <Digest value={waiting.revision} /> that waits, on the real data as it is now.
            Nothing that was done on the copy is kept.
          </p>
          <Ahead target={target} />
        </>
      ) : (
        <p>
          Ends the copy of <Digest value={waiting.revision} />. The live version stays as it is, and you can deploy the
          new one later.
        </p>
      )}
    </Dialog>
  );
}
