import type { TimelineEntry } from '@idunn/client/timeline';
import { useSearchParams } from 'wouter';
import { TaskNotice, useTask } from '../../actions/task.tsx';
import { backupTask } from '../backups/restore-dialog.tsx';
import type { TabProps } from '../service/bits.tsx';
import { Rollout } from '../service/rollout.tsx';
import { reveal } from './bits.tsx';
import { Deployment } from './deployment.tsx';
import { Days, Entry, PagedEntries } from './entries.tsx';
import { OpenEntry } from './open-entry.tsx';
import { Release } from './release.tsx';

const idOf = ({ transaction, sequence }: TimelineEntry): string => transaction ?? `${sequence}`;

export default function Timeline({ status, version }: TabProps) {
  const [query, setQuery] = useSearchParams();
  const [linked, release] = [query.get('transaction'), query.get('release')];
  const { target, admitted, static: site, transaction: running } = status;
  const task = useTask(backupTask(target));

  function render(entries: readonly TimelineEntry[]) {
    const chosen =
      linked ?? query.get('entry') ?? running?.id ?? entries.slice(0, 3).find((one) => one.transaction)?.transaction;
    const live = entries.find(({ liveAtMs, commit }) => liveAtMs && commit === (admitted ?? site)?.revision);
    const row = (entry: TimelineEntry) => {
      const { transaction, backup } = entry;
      const isOpen = idOf(entry) === chosen;
      const next = isOpen ? { entry: '' } : transaction ? { transaction } : { entry: idOf(entry) };
      const toggle = () => setQuery({ tab: 'timeline', ...next }, { replace: true });
      return (
        <Entry
          key={idOf(entry)}
          entry={entry}
          isLive={entry === live}
          onToggle={transaction || backup ? toggle : undefined}
        >
          {isOpen && <OpenEntry entry={entry} isLive={entry === live} status={status} version={version} />}
        </Entry>
      );
    };
    const isOlder = linked && entries.every(({ transaction }) => transaction !== linked);
    return (
      <>
        {isOlder && <Deployment key={linked} id={linked} isAlone />}
        <Days entries={entries} row={row} />
      </>
    );
  }

  return (
    <>
      {task && (
        <div key={task.tone} ref={reveal}>
          <TaskNotice task={task} />
        </div>
      )}
      <Rollout status={status} version={version} />
      {release && <Release id={release} />}
      <PagedEntries subject={target} version={version} render={render} />
    </>
  );
}
