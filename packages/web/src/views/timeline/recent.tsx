import { Link } from 'wouter';
import { useHistoryHead } from '../../asking.ts';
import { now } from '../../clock.ts';
import { Section } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { serviceLink, type TabProps } from '../service/bits.tsx';
import { Deployment } from './deployment.tsx';
import { useTimeline } from './deployments.ts';
import { Entry } from './entries.tsx';

const LINES = 4;
const JUST_FAILED_MS = 3_600_000;

/** The steps of the deployment that runs or has just failed, else the last few entries. */
export function Recent({ status: { target, transaction, admitted, static: site }, version }: TabProps) {
  const { entries, refusal } = useTimeline(target, version + useHistoryHead(), LINES);
  if (entries === null || entries.length === 0) return refusal && <Refusal refusal={refusal} />;
  const operations = entries.filter((entry) => entry.transaction !== undefined);
  const latest = operations.find((entry) => entry.transaction === transaction?.id) ?? operations[0];
  const hasFailed = latest?.tone === 'bad' && (!(admitted ?? site) || now() - Date.parse(latest.at) < JUST_FAILED_MS);
  return (
    <Section title="Recent activity" action={<Link href={serviceLink(target, { tab: 'timeline' })}>Show all</Link>}>
      <ol className="entries">
        {latest?.transaction && (hasFailed || latest.tone === 'running') ? (
          <Entry entry={latest}>
            <Deployment key={latest.transaction} id={latest.transaction} />
          </Entry>
        ) : (
          entries.slice(0, LINES).map((entry) => <Entry key={entry.sequence} entry={entry} />)
        )}
      </ol>
    </Section>
  );
}
