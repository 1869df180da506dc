import type { Backups, Releases } from '@idunn/client';
import { type TimelineEntry, wasLiveAt } from '@idunn/client/timeline';
import { commitOfVersion } from '@idunn/schemas/traits';
import { useState } from 'react';
import { ActionButton } from '../../actions/action-button.tsx';
import { useTask } from '../../actions/task.tsx';
import { useAnswer } from '../../api.ts';
import { dateTimeText } from '../../components/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import { backupTask, RestoreDialog } from '../backups/restore-dialog.tsx';
import type { TabProps } from '../service/bits.tsx';
import { Deployment } from './deployment.tsx';
import { Release } from './release.tsx';

type EntryProps = TabProps & { readonly entry: TimelineEntry };

/** An expanded timeline entry: its steps, and the buttons that go back to its code or data. */
export function OpenEntry({ isLive, ...props }: EntryProps & { readonly isLive: boolean }) {
  const { entry, status } = props;
  if (entry.transaction === undefined) return <BackToData {...props} />;
  const wentLive = entry.liveAtMs !== undefined;
  return (
    <Deployment
      id={entry.transaction}
      isOfSettings={entry.isOfSettings}
      details={wentLive && <ItsRelease {...props} />}
    >
      {wentLive && !isLive && <BackToCode {...props} />}
      {wentLive && !isLive && status.static === null && (status.lease !== null || status.admitted === null) && (
        <BackToData {...props} />
      )}
    </Deployment>
  );
}

/**
 * Finds the kept release of an entry. Listing releases is slow, because the daemon checks each one as a rollback would.
 * So only components that show a release call this.
 */
function useRelease({ entry, status, version }: EntryProps) {
  const listed = useAnswer<Releases>(`/v1/targets/${status.target}/releases`, version);
  const ofCommit = listed?.ok ? listed.value.releases.filter(({ commit }) => commit === entry.commit) : [];
  return { listed, kept: ofCommit.find(({ transaction }) => transaction === entry.transaction) ?? ofCommit[0] };
}

function ItsRelease(props: EntryProps) {
  const { kept } = useRelease(props);
  return kept !== undefined && kept.transaction === props.entry.transaction && <Release id={kept.release} />;
}

function BackToCode(props: EntryProps) {
  const { listed, kept } = useRelease(props);
  const { target } = props.status;
  const may = mayOperate(useSession(), target);
  if (listed === null || !may) return null;
  if (kept?.role === 'admitted') return <p className="muted">This code is live now.</p>;
  const refusal = listed.ok ? kept?.refusal : listed.refusal;
  if (refusal) return <p className="muted">You cannot go back to this code alone. {refusal.reason}</p>;
  if (kept === undefined)
    return (
      <p className="muted">
        Its build is no longer kept. To go back, deploy <code>{props.entry.commit}</code>.
      </p>
    );
  return (
    <div className="row">
      <ActionButton action={{ kind: 'rollback', target, to: kept.release }} small>
        Go back to this code
      </ActionButton>
      <span className="muted">The data stays as it is.</span>
    </div>
  );
}

function BackToData({ entry, status, version }: EntryProps) {
  const { target } = status;
  const listed = useAnswer<Backups>(`/v1/targets/${target}/backups`, version);
  const [chosen, choose] = useState<Backups['backups'][number]>();
  const isBusy = useTask(backupTask(target))?.tone === 'info' || status.transaction !== null;
  const may = mayOperate(useSession(), target);
  if (listed === null) return null;
  if (!listed.ok) return <p className="muted">{listed.refusal.reason}</p>;
  const backup = listed.value.backups
    .filter(({ isUploaded }) => !isUploaded)
    .find(({ file, revision, takenAt }) =>
      entry.backup ? file === entry.backup : commitOfVersion(revision) === entry.commit && wasLiveAt(entry, takenAt),
    );
  if (backup === undefined)
    return <p className="muted">You cannot go back to its data, because no backup of that time is kept here.</p>;
  return (
    <div className="row">
      {may && (
        <button type="button" className="small danger" disabled={isBusy} onClick={() => choose(backup)}>
          Go back to this code and data
        </button>
      )}
      <span className="muted">The backup has the data of {dateTimeText(backup.takenAt)}.</span>
      {chosen && <RestoreDialog status={status} backup={chosen} withCode onClose={() => choose(undefined)} />}
    </div>
  );
}
