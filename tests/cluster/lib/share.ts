// `npm run cluster`: keeps one cluster running for many runs of tests, until Ctrl-C or SIGTERM.
import { enterCluster } from './enter.ts';
import { CLUSTER_VARIABLE, clusterFile } from './layout.ts';

delete process.env[CLUSTER_VARIABLE];
const missing = await enterCluster();
if (missing) {
  console.error(`There is no cluster: ${missing}.`);
  process.exit(1);
}
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(0));
const kubectl = `${clusterFile('bin/kubectl')} --kubeconfig ${clusterFile('kubeconfig')}`;
console.log(`export ${CLUSTER_VARIABLE}=${clusterFile('.')}
alias kubectl='nsenter --net=/proc/${process.pid}/ns/net ${kubectl} --cache-dir ${clusterFile('.kube')}'
# To stop it, press Ctrl-C or run: kill ${process.pid}`);
setInterval(() => undefined, 2 ** 30);
