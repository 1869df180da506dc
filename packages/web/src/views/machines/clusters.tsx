import type { TargetStatus } from '@idunn/client';
import { Health } from '../../components/index.ts';
import { Silence } from '../../components/silence.tsx';
import { Subject } from '../../components/subject.tsx';
import { Table } from '../../components/table.tsx';
import { useTargets } from '../../live/index.ts';

/** The clusters that have a target. Idunn's Role cannot list nodes, so a node appears only through its pods. */
export function Clusters() {
  const targets = useTargets().filter(({ machine }) => machine?.cluster !== undefined);
  const names = [...new Set(targets.map(({ machine }) => machine?.name))];
  return names.map((name) => <Cluster key={name} targets={targets.filter(({ machine }) => machine?.name === name)} />);
}

function Cluster({ targets }: { readonly targets: readonly TargetStatus[] }) {
  const machine = targets[0]?.machine;
  if (machine === undefined) return null;
  const all = targets.flatMap(({ target, pods }) => pods?.each.map((pod) => ({ ...pod, target })) ?? []);
  const nodes = [...new Set(all.map(({ node }) => node))].toSorted((a, b) => (a ?? '').localeCompare(b ?? ''));
  return (
    <section className="stack" aria-label={`Cluster ${machine.name}`}>
      <div className="row">
        <h2>Cluster {machine.name}</h2>
        <Health health={machine.state === 'attached' ? 'healthy' : 'unknown'} word={machine.state} />
      </div>
      {machine.silentSince && (
        <Silence
          name={machine.name}
          cluster={machine.cluster}
          since={machine.silentSince}
          phase={undefined}
          className="notice warn"
        />
      )}
      {nodes.length > 0 && (
        <Table head={['Node', 'Pods', 'Services']}>
          {nodes.map((node) => {
            const pods = all.filter((pod) => pod.node === node);
            const ready = pods.filter((pod) => pod.ready).length;
            return (
              <tr key={node}>
                <th scope="row">{node ?? 'no node yet'}</th>
                <td>
                  <Health
                    health={ready === pods.length ? 'healthy' : 'degraded'}
                    word={`${ready} of ${pods.length} ready`}
                  />
                </td>
                <td className="wide">
                  <div className="row">
                    {[...new Set(pods.map(({ target }) => target))].map((target) => (
                      <Subject key={target} name={target} />
                    ))}
                  </div>
                </td>
              </tr>
            );
          })}
        </Table>
      )}
    </section>
  );
}
