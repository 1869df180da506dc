import { kubeconfigOf } from '../kubeconfig.ts';
import { API_SERVER, clusterFile, LOSABLE_NODE, NETWORKS, NODES, PLACEMENTS, REGISTRY } from '../layout.ts';

export const CNI_PLUGINS = '/usr/lib/cni';
export const PAUSE_IMAGE = 'pause:1';

const KUBELET = {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
  authorization: { mode: 'AlwaysAllow' },
  cgroupDriver: 'cgroupfs',
  failCgroupV1: false,
  failSwapOn: false,
  protectKernelDefaults: true,
  // The defaults of these two need CAP_SYS_RESOURCE.
  oomScoreAdj: 0,
  maxOpenFiles: 4_096,
  resolvConf: '',
  volumePluginDir: '/var/lib/flex',
  evictionHard: { 'memory.available': '100Mi' },
  imageGCHighThresholdPercent: 100,
};

/** Only a daemon calls as a service account. */
const AUDIT = {
  apiVersion: 'audit.k8s.io/v1',
  kind: 'Policy',
  omitStages: ['RequestReceived'],
  rules: [{ level: 'Metadata', userGroups: ['system:serviceaccounts'] }],
};

const UNUSED_PLUGINS = [
  'io.containerd.internal.v1.opt',
  ...['aufs', 'btrfs', 'devmapper', 'zfs'].map((name) => `io.containerd.snapshotter.v1.${name}`),
];

function nodeFiles(node: string): [string, string][] {
  const ipam = { type: 'host-local', subnet: `${NETWORKS.PODS}.${node.slice(1)}.0/24`, routes: [{ dst: '0.0.0.0/0' }] };
  const network = { cniVersion: '1.0.0', name: 'pods', plugins: [{ type: 'ptp', ipam }] };
  const containerd = `version = 2
disabled_plugins = ${JSON.stringify(UNUSED_PLUGINS)}
[debug]
level = "warn"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${REGISTRY}/${PAUSE_IMAGE}"
restrict_oom_score_adj = true
disable_apparmor = true
cni = { bin_dir = "${CNI_PLUGINS}", conf_dir = "${clusterFile(node)}" }
registry = { config_path = "${clusterFile('hosts')}" }
`;
  return [
    [`${node}/containerd.toml`, containerd],
    [`${node}/pods.conflist`, JSON.stringify(network)],
    [`${node}/labels`, node === LOSABLE_NODE ? PLACEMENTS.losable : PLACEMENTS.steady],
  ];
}

/** The texts of the files that the scripts of this folder read. */
export const settingsOf = (authority: Buffer, token: string): Readonly<Record<string, string>> => ({
  kubeconfig: kubeconfigOf(API_SERVER, authority, token),
  token,
  'tokens.csv': `${token},admin,admin,system:masters\n`,
  'audit.json': JSON.stringify(AUDIT),
  'kubelet.json': JSON.stringify(KUBELET),
  'registry.json': JSON.stringify({
    version: '0.1',
    log: { level: 'error', accesslog: { disabled: true } },
    storage: { filesystem: { rootdirectory: clusterFile('registry') }, delete: { enabled: true } },
    http: { addr: REGISTRY.slice(REGISTRY.indexOf(':')) },
  }),
  // Without a `host` table containerd 1.6 ignores the file.
  [`hosts/${REGISTRY}/hosts.toml`]: `server = "http://${REGISTRY}"\n[host."http://${REGISTRY}"]\n`,
  ...Object.fromEntries(NODES.flatMap(nodeFiles)),
});
