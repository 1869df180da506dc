import { isOnTimeline, openFailureIn, type TimelineEntry } from '@idunn/client/timeline';
import { Link } from 'wouter';
import { useHistoryHead } from '../../asking.ts';
import { Section } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { serviceLink, type TabProps } from '../service/bits.tsx';
import { Deployment } from './deployment.tsx';
import { useTimeline } from './deployments.ts';
import { Entry } from './entries.tsx';

const LINES = { shown: 4, searched: 15 } as const;

/** `current` is the deployment that runs, or the last one if it failed. `entries` are the others. */
export function useRecent({ status: { target, transaction, failed }, version }: TabProps) {
  const { entries, refusal } = useTimeline(target, version + useHistoryHead(isOnTimeline), LINES.searched);
  const id = transaction?.id ?? failed?.transaction;
  const current = id ? entries?.find((entry) => entry.transaction === id) : openFailureIn(entries ?? []);
  return { current, entries: entries?.filter((entry) => entry !== current) ?? [], refusal };
}

export function Current({ target, entry }: { readonly target: string; readonly entry: TimelineEntry }) {
  const { transaction = '', tone, isOfSettings } = entry;
  return (
    <div className={`card ${tone === 'bad' ? 'last-failure' : ''}`}>
      <ol className="entries">
        <Entry entry={entry}>
          <Deployment key={transaction} id={transaction} isOfSettings={isOfSettings} />
          <Link className="whole-failure" href={serviceLink(target, { transaction })}>
            See the steps and what to do
          </Link>
        </Entry>
      </ol>
    </div>
  );
}

type RecentProps = Omit<ReturnType<typeof useRecent>, 'current'> & { readonly target: string };

export function Recent({ target, entries, refusal }: RecentProps) {
  if (entries.length === 0) return refusal && <Refusal refusal={refusal} />;
  return (
    <Section title="Recent activity" action={<Link href={serviceLink(target, { tab: 'timeline' })}>Show all</Link>}>
      <ol className="entries">
        {entries.slice(0, LINES.shown).map((entry) => (
          <Entry key={entry.sequence} entry={entry} />
        ))}
      </ol>
    </Section>
  );
}
