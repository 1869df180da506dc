import { DEFAULT_CAPABILITIES } from '../../ports/capabilities.ts';
import type { PodSetReport } from '../../ports/pod-port.ts';
import { TARGET } from '../../testing/samples.ts';

export const IN_CLUSTER = { capabilities: { ...DEFAULT_CAPABILITIES, runsPods: true } };
export const THREE_PODS = { ...TARGET, scale: { count: 3, bound: 3, highest: 1 } };

export const podSet = (ready: number, wanted: number, reason = 'No node has room.'): PodSetReport => ({
  wanted,
  pods: Array.from({ length: wanted }, (_, at) => ({
    name: `p${at}`,
    node: null,
    ready: at < ready,
    restarts: 0,
    reason,
  })),
});
