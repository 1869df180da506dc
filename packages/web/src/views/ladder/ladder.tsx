import './ladder.css';
import type { LadderAnswer, RungAnswer } from '@idunn/client';
import { abridged, hasInternalTerm } from '@idunn/client/words';
import { useAsked } from '../../asking.ts';
import { CommandLine } from '../../components/command.tsx';
import { Ago, Health, Prose, Refusal } from '../../components/index.ts';
import { quoted } from '../../components/shell-quote.ts';
import { Table } from '../../components/table.tsx';
import { useFleet } from '../../live/index.ts';
import { layOut } from './layout.ts';

const LOOKS = { green: 'healthy', failed: 'unhealthy', unknown: 'unknown', 'never-run': 'never-run' } as const;
const LANE_PX = 14;
const MORE_REVISIONS = /^((?:[^,]+, ){7}[^,]+),.*/;

export default function Ladder() {
  const { answer, isAsking, ask } = useAsked<LadderAnswer>('/v1/ladder', true);
  return (
    <>
      <div className="row">
        <h1>Environments</h1>
        <button type="button" className="small" onClick={ask}>
          Look again
        </button>
        <span className="muted" role="status">
          {isAsking && 'Looking at each environment…'}
        </span>
      </div>
      {answer?.ok && <Drawn ladder={answer.value} />}
      {answer?.ok === false &&
        (answer.refusal.code === 'ladder-not-named' ? <NoLadder /> : <Refusal refusal={answer.refusal} />)}
    </>
  );
}

function Drawn({ ladder: { file, places, topology, readAt } }: { readonly ladder: LadderAnswer }) {
  const { rungs, rails } = layOut(topology);
  const notGreen = rungs.filter(({ observation }) => observation.state !== 'green');
  const files = `--ladder ${quoted(file)}${places === null ? '' : ` --places ${quoted(places)}`}`;
  return (
    <>
      <p className="muted">
        Read <Ago at={readAt} /> from <code>{file}</code>. This view changes only when you look again.
      </p>
      {topology.notes.map((note) => (
        <p key={note} className="notice bad">
          {note}
        </p>
      ))}
      <section className="stack" aria-labelledby="not-green">
        <h2 id="not-green">Not green</h2>
        {notGreen.length === 0 && <p className="muted">Every rung was green.</p>}
        {notGreen.length > 0 && (
          <Table head={['Rung', 'State', 'Code', 'Why']}>
            {notGreen.map(({ name, observation }) => (
              <tr key={name}>
                <th scope="row">{name}</th>
                <td>
                  <State observation={observation} />
                </td>
                <td>
                  {'code' in observation && !hasInternalTerm(observation.code) && (
                    <span className="tag">{observation.code}</span>
                  )}
                </td>
                <td className="wide">
                  <Prose text={'detail' in observation ? observation.detail : 'Nothing runs in this slot.'} />
                </td>
              </tr>
            ))}
          </Table>
        )}
      </section>
      <h2>
        Rungs <span className="muted">code moves up, data moves down</span>
      </h2>
      <div className="ladder">
        {rungs.map((rung, row) => (
          <Rung key={rung.name} rung={rung} row={row} files={files} all={rungs} />
        ))}
        {rails.map(({ top, bottom, lane }) => (
          <div
            key={`${top} ${bottom}`}
            className="rail"
            style={{ gridRow: `${top + 1} / ${bottom + 1}`, width: 8 + lane * LANE_PX }}
          />
        ))}
      </div>
    </>
  );
}

const State = ({ observation: { state } }: Pick<RungAnswer, 'observation'>) => (
  <Health health={LOOKS[state]} word={state.replace('-', ' ')} />
);

interface RungProps {
  readonly rung: RungAnswer;
  readonly row: number;
  readonly files: string;
  readonly all: readonly RungAnswer[];
}

function Rung({ rung, row, files, all }: RungProps) {
  const { name, role, rank, guarded, namespace, hosts, promotes_to: above, observation } = rung;
  const { revision = null, observedAtMs = null } = 'detail' in observation ? observation : {};
  return (
    <article className={`card rung ${guarded ? 'fenced' : ''}`} style={{ gridRow: row + 1 }}>
      <div className="row">
        <h3>{name}</h3>
        <State observation={observation} />
        {guarded && <span className="tag warn">guarded: a change needs two keys</span>}
        <span className="muted">{[`rank ${rank}`, role, namespace, ...hosts].join(' · ')}</span>
      </div>
      {observedAtMs !== null && (
        <p>
          <span className="muted">
            Observed <Ago at={new Date(observedAtMs).toISOString()} />:{' '}
          </span>
          <code title={revision ?? ''}>
            {revision === null ? 'no revision' : abridged(revision).replace(MORE_REVISIONS, '$1 and more')}
          </code>
        </p>
      )}
      {above.map((to) => (
        <details key={to}>
          <summary>Promote to {to}</summary>
          <div className="stack">
            <CommandLine line={`idunn ladder promote ${name} ${to} --workload WORKLOAD ${files} --dry-run`} />
            <p className="muted">
              This prints the plan. Without <code>--dry-run</code> it moves the release.
              {all.some((one) => one.name === to && one.guarded) && (
                <Prose text={` ${to} also needs \`--allow-guarded\` and \`IDUNN_ALLOW_GUARDED=1\`.`} />
              )}
            </p>
          </div>
        </details>
      ))}
    </article>
  );
}

const EXAMPLE = (fleet: string): string => `# ladder.yaml
apiVersion: idunn.ladder/v1
slots:
  - { name: qa, namespace: ${fleet}, role: test, guarded: false, promotes_to: [production] }
  - { name: production, namespace: ${fleet}-production, role: production, guarded: true }

# places.yaml
apiVersion: idunn.places/v1
audit: audit.log
slots:
  qa: { runs: { kind: idunn, fleet: . } }`;

function NoLadder() {
  const fleet = useFleet();
  return (
    <section className="card">
      <h2>This fleet names no ladder</h2>
      <p>
        A ladder orders environments such as qa and production. Code moves up, data moves down, and a guard fences
        production. Write two files in <code>{fleet?.directory}</code>:
      </p>
      <pre>{EXAMPLE(fleet?.fleet ?? '')}</pre>
      <p>
        Name the ladder at the end of <code>fleet.toml</code>, and look again. <code>docs/reference/ladder.md</code> has
        every field.
      </p>
      <pre>{'[ladder]\nfile = "ladder.yaml"'}</pre>
    </section>
  );
}
