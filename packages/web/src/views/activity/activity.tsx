import { useSearchParams } from 'wouter';
import { useTargetNames } from '../../live/index.ts';
import { Disclosure } from '../timeline/bits.tsx';
import { PagedEntries } from '../timeline/entries.tsx';
import { Records } from './records.tsx';

export default function Activity() {
  const [query, setQuery] = useSearchParams();
  const [subject, before] = [query.get('subject') || null, query.get('before')];
  const services = new Set([...useTargetNames().filter((name) => name !== 'observer'), ...(subject ? [subject] : [])]);
  return (
    <>
      <div className="row spread">
        <h1>Activity</h1>
        <select
          aria-label="Service"
          value={subject ?? ''}
          onChange={({ target }) => setQuery({ subject: target.value })}
        >
          <option value="">All services</option>
          {[...services].map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </div>
      {before === null && !query.has('full') && <PagedEntries key={subject} subject={subject ?? undefined} />}
      <Disclosure key={`?${query}`} summary="Details" isOpen={query.has('full') || before !== null}>
        <Records subject={subject} before={before} />
      </Disclosure>
    </>
  );
}
