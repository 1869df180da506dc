import type { MachineAnswer, TargetHealth } from '@idunn/client';
import { FleetCommand } from '../../components/command.tsx';
import { Ago, dateTimeText, Health } from '../../components/index.ts';
import { Subject } from '../../components/subject.tsx';
import { useLive } from '../../live/index.ts';

/** The health icon for each machine state. The order of the keys also sorts the machines, worst first. */
const LOOKS = { silent: 'unknown', invited: 'waiting', attached: 'healthy', removed: 'down' } as const satisfies Record<
  MachineAnswer['state'],
  TargetHealth
>;
const rankOf = ({ state }: MachineAnswer): number => Object.keys(LOOKS).indexOf(state);

export const Agents = ({ machines }: { readonly machines: readonly MachineAnswer[] }) => (
  <section className="stack" aria-labelledby="agents">
    <h2 id="agents">Machines with an agent</h2>
    <div className="columns">
      {machines
        .toSorted((a, b) => rankOf(a) - rankOf(b))
        .map((machine) => (
          <Machine key={machine.name} machine={machine} />
        ))}
    </div>
  </section>
);

function Machine({ machine }: { readonly machine: MachineAnswer }) {
  const { name, state, destroyed, system, agentVersion, heardAt, targets } = machine;
  return (
    <article className="card" data-machine={name}>
      <div className="row">
        <h3>{name}</h3>
        <Health health={LOOKS[state]} word={destroyed ? 'destroyed' : state} />
        {system !== null && <span className="muted">{`${system} · agent ${agentVersion}`}</span>}
      </div>
      <Advice machine={machine} />
      <dl className="facts">
        <dt>Services</dt>
        <dd>{targets.length === 0 ? 'none' : targets.map((target) => <Service key={target} name={target} />)}</dd>
        {state === 'attached' && heardAt !== null && (
          <>
            <dt>Heard</dt>
            <dd>
              <Ago at={heardAt} />
            </dd>
          </>
        )}
      </dl>
    </article>
  );
}

function Advice({ machine }: { readonly machine: MachineAnswer }) {
  const { name, state, silentSince, invitedUntil, destroyed, targets } = machine;
  if (silentSince !== null) {
    return (
      <p>
        Silent for <Ago at={silentSince} bare />, since {dateTimeText(silentSince)}. Nothing was stopped or started.
        Look at its network and agent.
      </p>
    );
  }
  if (state === 'invited') {
    return invitedUntil === null ? (
      <p>
        Its join code has expired. For a new one: <FleetCommand line={`idunn machine add ${name}`} />
      </p>
    ) : (
      <p>
        No agent has joined yet. The code expires <Ago at={invitedUntil} />.
      </p>
    );
  }
  if (state !== 'removed' || destroyed || targets.length === 0) return null;
  return (
    <p>
      Its programs may still run. Only if you know that none does:{' '}
      <FleetCommand line={`idunn machine remove ${name} --destroyed`} />
    </p>
  );
}

function Service({ name }: { readonly name: string }) {
  const health = useLive((live) => live.target(name)?.health);
  return (
    <div className="row">
      <Subject name={name} /> {health && <Health health={health} />}
    </div>
  );
}
