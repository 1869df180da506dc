import { noPostgres } from '@idunn/stores/testing';
import { NO_CLUSTER } from '../tests/cluster/lib/enter.ts';
import { takeLosableNode } from '../tests/cluster/lib/faults.ts';
import { NO_PODMAN } from '../tests/e2e/lib/podman.ts';
import { deployWhileLost, loseWithoutDaemon } from './lib/cluster/lost-node.ts';
import { combined, inCluster, together } from './lib/cluster/stage.ts';
import { cutOffWriter } from './lib/cluster/writer.ts';
import type { Proof } from './lib/proof.ts';

export const proof: Proof = {
  name: 'cluster-node-lost',
  promise:
    'A lost node’s pods are replaced without the daemon, deployments go on, and its writer commits nothing late.',
  skip: NO_CLUSTER || NO_PODMAN || noPostgres(),
  // Kubernetes needs 50 s to notice a lost node, so one cut serves all three fleets.
  run: inCluster(async (scope, { quick, note }) => {
    const node = await takeLosableNode(scope);
    const setting = { scope, node, note, replicas: quick ? 3 : 6 };
    const [unattended, deploying, writer] = await together([
      loseWithoutDaemon(setting),
      deployWhileLost(setting),
      cutOffWriter(scope, node),
    ]);
    await node.cut(writer.port);
    note(`${node.name} is cut off`);
    const whileLost = await together([unattended.afterCut(), deploying.afterCut(), writer.afterCut()]);
    const [afterwards] = await together([deploying.atReturn(), node.mend()]);
    return combined([...whileLost, afterwards]);
  }),
};
