import type { Doctor, FleetStatus, Version } from '@idunn/client';
import { plainChecks, timeOf } from '@idunn/client/words';
import { useMemo } from 'react';
import { useAnswer } from '../../api.ts';
import { useAsked, useHistoryHead } from '../../asking.ts';
import { now } from '../../clock.ts';
import { FleetCommand } from '../../components/command.tsx';
import { Ago, Health, Prose, Refusal } from '../../components/index.ts';
import { Table } from '../../components/table.tsx';
import { useFleet, useLive } from '../../live/index.ts';
import { Agents } from './agents.tsx';
import { Clusters } from './clusters.tsx';
import { Region, RegionWarnings } from './region.tsx';
import { Resources } from './resources.tsx';

const SEPARATIONS = {
  'same-user': 'Some programs share a user, so they are not protected from each other.',
  'user-per-target': 'Each service runs as its own user, which its old and new versions may share.',
  'user-per-workload': 'Each version of a service runs as its own user.',
} as const;
/** The health icon for each verdict. The order of the keys also sorts the checks, worst first. */
const VERDICTS = { bad: 'unhealthy', unknown: 'unknown', note: 'degraded', good: 'healthy' } as const;
const severity = (verdict: string): number => Object.keys(VERDICTS).indexOf(verdict);

export default function Machines() {
  const fleet = useFleet();
  if (fleet === null) return null;
  return (
    <>
      <h1>Machines</h1>
      {fleet.region && <RegionWarnings region={fleet.region} />}
      <Resources fleet={fleet} />
      {fleet.region && <Region region={fleet.region} />}
      {fleet.machines && <Agents machines={fleet.machines} />}
      <Clusters />
      <ThisMachine fleet={fleet} />
      <Checks />
      {!fleet.region && (
        <p className="muted">
          This machine is in no region, so no other takes its services over. <Prose text="`idunn region init`" /> makes
          one; see <code>docs/guides/region.md</code>.
        </p>
      )}
    </>
  );
}

function ThisMachine({ fleet: { machine, daemon, directory, separation } }: { readonly fleet: FleetStatus }) {
  const answer = useAnswer<Version>('/v1/version', `${daemon.startedAt} ${useHistoryHead()}`);
  const { node, outdated = [] } = answer?.ok ? answer.value : {};
  // Show the isolation only if a service runs. Without one, the daemon reports the weakest level, which would mislead.
  const hasService = useLive(({ targets }) => targets.some((one) => one.target !== 'observer' && one.admitted));
  return (
    <section className="card" aria-labelledby="machine">
      <h2 id="machine">
        This machine <span className="muted">{machine}</span>
      </h2>
      <dl className="facts">
        <dt>Idunn</dt>
        <dd>
          started <Ago at={daemon.startedAt} />, pid {daemon.pid}
        </dd>
        <dt>Version</dt>
        <dd>
          {[daemon.version, daemon.build && `build ${daemon.build}`, node && `Node ${node}`].filter(Boolean).join(', ')}
          {outdated.length > 0 && <p className="is-degraded">Not seen to run this build: {outdated.join(', ')}</p>}
        </dd>
        <dt>Settings in</dt>
        <dd className="mono">{directory}</dd>
        <dt>Isolation</dt>
        <dd>{hasService ? SEPARATIONS[separation] : 'No service runs yet.'}</dd>
      </dl>
    </section>
  );
}

function Checks() {
  const { answer, isAsking, ask } = useAsked<Doctor>('/v1/doctor', false);
  const checks = answer?.ok
    ? plainChecks(answer.value.checks).toSorted((a, b) => severity(a.verdict) - severity(b.verdict))
    : [];
  const askedAt = useMemo(() => new Date(now()).toISOString(), [answer]);
  return (
    <section className="stack" aria-labelledby="checks">
      <div className="row">
        <h2 id="checks">Checks</h2>
        <button type="button" className="small" onClick={ask}>
          Run the checks
        </button>
        <span className="muted" role="status">
          {isAsking ? 'Checking…' : answer?.ok && `${checks.length} checks at ${timeOf(askedAt)}`}
        </span>
      </div>
      {answer?.ok === false && <Refusal refusal={answer.refusal} />}
      {checks.length > 0 && (
        <Table head={['Verdict', 'Check', 'What was seen, and what to do']}>
          {checks.map(({ check, verdict, detail, remedy }) => (
            <tr key={`${check} ${detail}`}>
              <td>
                <Health health={VERDICTS[verdict]} word={verdict} />
              </td>
              <th scope="row">{check}</th>
              <td className="wide">
                <p className={verdict === 'good' ? 'muted' : ''}>{detail}</p>
                {remedy !== null && (
                  <strong>
                    <Prose text={remedy} />
                  </strong>
                )}
              </td>
            </tr>
          ))}
        </Table>
      )}
      <p className="muted">
        The checks read the whole history, so they run only when you ask. The command also checks disks, programs and
        the setup: <FleetCommand line="idunn doctor" />
      </p>
    </section>
  );
}
