import type { BackupAnswer, Backups, PossibleLoss } from '@idunn/client';
import { MARKS } from '@idunn/client/words';
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { useAnswer } from '../../api.ts';
import { Section } from '../../components/form.tsx';
import { Ago, durationText, Prose, Refusal } from '../../components/index.ts';
import { useFleet } from '../../live/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import { Facts, serviceLink, type TabProps, Tag } from '../service/bits.tsx';
import { useBackupOwner } from './owner.ts';

export const TRIALS = {
  verified: ['good', 'the app ran on it'],
  loaded: ['warn', 'data loaded, app not started'],
  failed: ['bad', 'failed'],
  'not-tried': ['warn', 'could not be tested'],
} as const;

export function Trial({ trial }: { readonly trial: BackupAnswer['trial'] }) {
  if (trial === undefined) return <span className="muted">not tested</span>;
  const [tone, text] = TRIALS[trial.outcome];
  return (
    <>
      <Tag tone={tone}>{text}</Tag> <Ago at={trial.triedAt} /> {trial.reason}
    </>
  );
}

export const offsiteText = ({ offsite }: BackupAnswer, { hasOffsite, hasOwnOffsiteCopies }: Backups): string => {
  if (hasOwnOffsiteCopies) return 'taken separately';
  return offsite === undefined ? (hasOffsite ? 'not checked yet' : 'not set up') : offsite ? 'yes' : 'no';
};

/** Fetches a service's backups. `own` leaves out those of another fleet that shares the backup directory. */
export function useBackups({ status, version }: TabProps, refreshKey?: string) {
  const listed = useAnswer<Backups>(
    `/v1/targets/${status.target}/backups`,
    [version, status.backupTrial?.triedAt, refreshKey].join(),
  );
  const fleet = useFleet()?.fleet;
  const own = listed?.ok
    ? listed.value.backups.filter((one) => one.fleet === fleet && one.target === status.target)
    : [];
  return { listed, own, newest: own.find(({ kind, isUploaded }) => !isUploaded && kind !== 'replaced') };
}

export function LastBackup({ status, version }: TabProps) {
  const owner = useBackupOwner(status);
  if (owner === null || (owner.lease ?? owner.down ?? owner.possibleLoss) === undefined) return null;
  return <BackupFacts status={owner} version={version} />;
}

export const Loss = ({ kind, since, reason, round, advice }: PossibleLoss & { readonly advice?: ReactNode }) =>
  since === null ? (
    <>
      <Tag tone="warn">{kind}</Tag> {advice || <Prose text={reason ?? ''} />}
    </>
  ) : (
    <>
      what was written since <Ago at={since} />
      {round && `; copied every ${durationText(round.everyMs)}`}
      {round?.frozenMs ? `, with a freeze of ${durationText(round.frozenMs)}` : null}
    </>
  );

function BackupFacts(props: TabProps) {
  const { target, lease, backupTrial, possibleLoss, server } = props.status;
  const { listed, own, newest } = useBackups(props);
  const isInRegion = useFleet()?.region?.services.some(({ service }) => service === target);
  const lacksBucket = !isInRegion && listed?.ok && !listed.value.hasOffsite && possibleLoss?.kind === 'everything';
  const setUp = mayOperate(useSession()) ? (
    <Link href={serviceLink(target, { tab: 'settings' })}>Set up off-site backups</Link>
  ) : (
    `An admin sets up off-site backups ${MARKS.underSettings}.`
  );
  const loss = { 'Could be lost': possibleLoss && <Loss {...possibleLoss} advice={lacksBucket && setUp} /> };
  // Show the possible loss even without backups: an app's data may all be in its parts, and a silent machine lists
  // none.
  if (listed === null || (lease === null && own.length === 0)) {
    return (
      possibleLoss && (
        <Section title="Last backup">
          <Facts of={loss} />
        </Section>
      )
    );
  }
  const trials = [backupTrial ?? [], ...own.map(({ trial }) => trial ?? [])].flat();
  const [trial] = trials.toSorted((a, b) => b.triedAt.localeCompare(a.triedAt));
  const nextAt = listed.ok && listed.value.schedule?.nextAt;
  const facts = {
    Taken: newest ? <Ago at={newest.takenAt} /> : <Tag tone="warn">never</Tag>,
    'Off-site copy': newest && listed.ok && offsiteText(newest, listed.value),
    ...loss,
    'Test restore': (
      <>
        <Trial trial={trial} /> {trial && trial.triedAt !== newest?.trial?.triedAt && '(of an older backup)'}
      </>
    ),
    Next: nextAt ? <Ago at={nextAt} /> : server?.backedUpWith ? `with ${server.backedUpWith}` : 'not scheduled',
  };
  return (
    <Section title="Last backup" action={<Link href={serviceLink(target, { tab: 'backups' })}>All backups</Link>}>
      <Facts of={listed.ok ? facts : loss} />
      {!listed.ok && <Refusal refusal={listed.refusal} />}
    </Section>
  );
}
