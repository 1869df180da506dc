import { isOnTimeline } from '@idunn/client/timeline';
import { Link } from 'wouter';
import { useHistoryHead } from '../../asking.ts';
import { Section } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { serviceLink, type TabProps } from '../service/bits.tsx';
import { Deployment } from './deployment.tsx';
import { useTimeline } from './deployments.ts';
import { Entry } from './entries.tsx';

const LINES = 4;

/** The steps of the deployment that runs or has just failed, else the last few entries. */
export function Recent({ status: { target, transaction, failed }, version }: TabProps) {
  const { entries, refusal } = useTimeline(target, version + useHistoryHead(isOnTimeline), LINES);
  if (entries === null || entries.length === 0) return refusal && <Refusal refusal={refusal} />;
  const id = transaction?.id ?? failed?.transaction;
  const latest = entries.find((entry) => entry.transaction === id);
  return (
    <Section title="Recent activity" action={<Link href={serviceLink(target, { tab: 'timeline' })}>Show all</Link>}>
      <ol className="entries">
        {latest?.transaction ? (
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
