import type { RegionAnswer, RegionMachineAnswer, RegionServiceAnswer } from '@idunn/client';
import { bytes, roomText } from '@idunn/client/words';
import { useMemo } from 'react';
import { ActionButton } from '../../actions/action-button.tsx';
import { now } from '../../clock.ts';
import { CommandLine, FleetCommand } from '../../components/command.tsx';
import { dateTimeText, durationText, Health } from '../../components/index.ts';
import { Subject } from '../../components/subject.tsx';
import { Table } from '../../components/table.tsx';
import { Loss } from '../backups/last-backup.tsx';
import { lossText, serviceStanding, standingOf } from './status-text.ts';

const COPIES = { fetching: 'fetching to', warm: 'warm on', ready: 'ready on', unable: 'none on' } as const;
const CAME = {
  released: 'Moved from',
  ended: 'Taken over from',
  rebooted: 'Back after a reboot of',
  fenced: 'Taken over from the silent',
} as const;

export function RegionWarnings({ region }: { readonly region: RegionAnswer }) {
  const { bucket, machines, headroomBytes, standing, troubles } = region;
  const lacking = machines.length > 1 ? -(headroomBytes ?? 0) : 0;
  const warnings = [
    standing === 'displaced' && `${region.machine} was declared off, or copied. Reboot it.`,
    standing === 'unknown' && 'The bucket has not answered yet, so nothing is known of the other machines.',
    bucket.problem !== null &&
      `The bucket has been away for ${durationText(bucket.awayForMs ?? 0)}, so this may be old: ${bucket.problem}`,
    lacking > 0 && `If a machine is lost, the others lack ${bytes(lacking)} of memory.`,
    ...troubles.map(({ subject, detail }) => `${subject}: ${detail}`),
  ].filter((text) => text !== false);
  return warnings.map((text) => (
    <p key={text} className="notice warn">
      {text}
    </p>
  ));
}

export function Region({ region }: { readonly region: RegionAnswer }) {
  const { name, bucket, machines, services } = region;
  return (
    <section className="stack" aria-labelledby="region">
      <h2 id="region">
        Region {name} <span className="muted">{bucket.url}</span>
      </h2>
      <div className="columns">
        {machines
          .toSorted((a, b) => Number(a.state === 'alive') - Number(b.state === 'alive'))
          .map((member) => (
            <Member key={member.name} member={member} region={region} />
          ))}
      </div>
      {services.length === 0 ? (
        <p className="muted">
          No service takes part yet. <FleetCommand line="idunn region add SERVICE" /> puts one into the region.
        </p>
      ) : (
        <Table head={['Service', 'State', 'Home', 'Bucket’s copy', 'Other copies', 'Notes', 'Action']}>
          {services.map((service) => (
            <Service key={service.service} one={service} region={region} />
          ))}
        </Table>
      )}
    </section>
  );
}

function Member({ member, region }: { readonly member: RegionMachineAnswer; readonly region: RegionAnswer }) {
  const { name, address, state, services, silentForMs, freePercent, kept } = member;
  const { health, word, said, next } = standingOf(member, region);
  const sinceMs = useMemo(() => now() - silentForMs, [silentForMs]);
  const copies = region.services.filter((one) =>
    one.copies.some((copy) => copy.machine === name && (copy.state === 'warm' || copy.state === 'ready')),
  );
  return (
    <article className="card">
      <div className="row">
        <h3>{name}</h3>
        <Health health={health} word={word} />
        {name === region.machine && <span className="tag info">this machine</span>}
        {member.updating && <span className="tag warn">updating Idunn</span>}
        <span className="muted">
          {address}
          {state === 'alive' && freePercent !== null && ` · ${Math.round(freePercent)} % free`}
        </span>
        {member.wanted !== 'left' && (
          <ActionButton action={{ kind: member.wanted === 'draining' ? 'end-drain' : 'drain', machine: name }} small />
        )}
      </div>
      {said !== undefined && (
        <p>
          {word === 'silent' &&
            `No heartbeat for ${durationText(silentForMs)}, since at least ${dateTimeText(sinceMs)}. `}
          {said}
        </p>
      )}
      <dl className="facts">
        <dt>Home of</dt>
        <dd>{services.join(', ') || 'no service'}</dd>
        <dt>Warm copies</dt>
        <dd>{state === 'alive' ? copies.map(({ service }) => service).join(', ') || 'none' : 'unknown'}</dd>
        {state === 'alive' && member.measured && (
          <>
            <dt>Available</dt>
            <dd>{roomText(member.measured)}</dd>
          </>
        )}
      </dl>
      {next && (
        <p>
          {next[0]} <FleetCommand line={next[1]} />
        </p>
      )}
      {kept.map(({ service, path }) => (
        <p key={path}>
          It keeps old data of {service} in <code>{path}</code>. To delete that, run there:{' '}
          <CommandLine line={`idunn region dismiss ${service}`} />
        </p>
      ))}
    </article>
  );
}

function Service({ one, region }: { readonly one: RegionServiceAnswer; readonly region: RegionAnswer }) {
  const { service, home, next, wanted, copiedAgoMs, copiedByKind: ages, firstCopy, copies, came } = one;
  const { health, word } = serviceStanding(one, region);
  const troubles = [
    ...one.losses.map(lossText),
    one.endedRollout,
    one.copyProblem && `Copying: ${one.copyProblem}`,
    one.stays && `It stays: ${one.stays}`,
    ...[...copies, ...(one.site?.behind ?? [])].map(({ machine, problem }) => problem && `${machine}: ${problem}`),
  ].filter(Boolean);
  const machines = region.machines
    .filter((other) => other.name !== home && other.state === 'alive' && other.wanted === 'active')
    .map(({ name }) => name);
  const byKind = ages && `database ${durationText(ages.databasesAgoMs)}, files ${durationText(ages.filesAgoMs)}`;
  const hasCopy = copiedAgoMs !== null && one.storesInServer !== 'all';
  const age = hasCopy ? `${byKind ?? durationText(copiedAgoMs)} behind` : 'none';
  const database = one.storeIn ? `its database is in ${one.storeIn}` : 'its database server is not copied';
  const lag = one.storesInServer === undefined ? age : `${age}; ${database}`;
  const places =
    one.site?.servedBy.map((machine) => `served by ${machine}`) ??
    copies.map((copy) => `${COPIES[copy.state]} ${copy.machine}`);
  const percent = typeof firstCopy?.percent === 'number' ? `${Math.floor(firstCopy.percent)} %` : 'under way';
  return (
    <tr>
      <th scope="row">
        <Subject name={service} />
      </th>
      <td>
        <Health health={health} word={wanted === 'running' || wanted === word ? word : `${word}, ${wanted}`} />
      </td>
      <td data-label="home">{`${home ?? 'none'}${next === null ? '' : ` → ${next}`}`}</td>
      <td data-label="bucket’s copy">{firstCopy === null ? lag : `first copy ${percent}`}</td>
      <td data-label="copies">{places.join(', ') || 'none'}</td>
      <td className="wide">
        {troubles.map((text) => (
          <p key={text} className="is-degraded">
            {text}
          </p>
        ))}
        {one.possibleLoss && (
          <p>
            Could be lost: <Loss {...one.possibleLoss} />
          </p>
        )}
        {came && home !== null && (
          <p className="muted">{`${CAME[came.how]} ${came.from} at ${dateTimeText(came.atMs)}.`}</p>
        )}
      </td>
      <td>{machines.length > 0 && <ActionButton action={{ kind: 'move', service, machines }} small />}</td>
    </tr>
  );
}
