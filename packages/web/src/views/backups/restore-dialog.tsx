import { commitText } from '@idunn/client/timeline';
import { codeVersionOf } from '@idunn/schemas/traits';
import { useRef, useState } from 'react';
import { startTask } from '../../actions/task.tsx';
import { FormDialog } from '../../components/form.tsx';
import { Ago, dateTimeText } from '../../components/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import { checkRestore, type Restore, restore } from './restore.ts';

/** Names the task of a service's backups. `useTask` with this key gives a restore's progress and outcome. */
export const backupTask = (target: string): string => `backups ${target}`;

/** Restores one of the service's listed backups. `withCode` is the first choice, which the person can change. */
export function RestoreDialog({ onClose, ...first }: Restore & { readonly onClose: () => void }) {
  const { target, admitted } = first.status;
  const { revision, takenAt, file, parts = [], flaws, project } = first.backup;
  const session = useSession();
  const hasAllParts = (first.status.parts ?? []).every((part) => mayOperate(session, part.target));
  const offered = parts.filter((part) => hasAllParts && part.file !== null).map((part) => part.target);
  const [withParts, setWithParts] = useState(false);
  const left = parts.map((part) => part.target).filter((part) => !withParts || !offered.includes(part));
  const linked = project ? (first.status.dependencies ?? []).flatMap(({ provider }) => provider ?? []) : [];
  const lacking = [...new Set([...left, ...linked]), ...(project?.unprotected ?? [])];
  const [wantsCode, setWantsCode] = useState(first.withCode);
  const isOtherCode = admitted === null || codeVersionOf(admitted) !== revision;
  const request = { ...first, withCode: wantsCode && isOtherCode, withParts };
  const flags = [...(request.withCode ? ['--with-code'] : []), ...(withParts ? ['--with-parts'] : [])];
  // This ref becomes `null` if the user closes the dialog during the checks. The restore then does not start.
  const shown = useRef<HTMLParagraphElement>(null);
  return (
    <FormDialog
      title={`Restore the data of ${target}`}
      submitLabel="Restore"
      confirmName={target}
      command={['restore', target, '--from', file, ...flags]}
      send={() => checkRestore(request)}
      onDone={() =>
        shown.current && startTask(backupTask(target), (report) => restore(request, report), { isDurable: true })
      }
      onClose={onClose}
    >
      <p className="notice bad" ref={shown}>
        <span>
          {target} loses everything that it has stored since {dateTimeText(takenAt)} (<Ago at={takenAt} />
          ). {admitted && 'Visitors get status 503 while the data is replaced.'}
        </span>
      </p>
      <p>Idunn first keeps the present data as a backup “Before a restore”. Restore that one to undo this.</p>
      {lacking.length > 0 && <p>Not restored with it: {lacking.join(', ')}.</p>}
      {flaws.length > 0 && <p className="notice warn">This backup is not exact: {flaws.join('; ')}</p>}
      {offered.length > 0 && (
        <label>
          <input type="checkbox" checked={withParts} onChange={(event) => setWithParts(event.target.checked)} /> Also
          restore {offered.join(' and ')} to the same time. Jobs that were queued then run again, and newer ones are
          lost.
        </label>
      )}
      {isOtherCode && (
        <label>
          <input type="checkbox" checked={wantsCode} onChange={(event) => setWantsCode(event.target.checked)} /> Also
          deploy the code that belongs to it, <code>{commitText({ commit: revision })}</code>, with today’s variables.
          Otherwise the live code runs on the old data, and migrates it only when you deploy.
        </label>
      )}
    </FormDialog>
  );
}
