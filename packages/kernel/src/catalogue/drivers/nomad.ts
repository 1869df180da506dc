import { entries, SYSTEM_FINAL, USER_FINAL } from '../entry.ts';

export const nomadErrors = entries({
  'nomad-request-refused': {
    reason: 'Nomad answered a request with an error.',
    remedy: 'Check [nomad] in fleet.toml or agent.toml. After a 403, give the token the policy in docs/nomad.md.',
    ...USER_FINAL,
  },
  'nomad-node-unusable': {
    reason: 'The Nomad node of this machine cannot take an allocation.',
    remedy: 'Point nomad.address at the client agent of this machine, enable raw_exec, and make the node eligible.',
    ...USER_FINAL,
  },
  'nomad-memory-unset': {
    reason: 'Nomad limits the memory of every task, and the binding sets no limit.',
    remedy: 'Set limits.memory_bytes in the binding.',
    ...USER_FINAL,
  },
  'nomad-placement-failed': {
    reason: 'Nomad found no room for the allocation on the node of this machine.',
    remedy: 'Make room on the node, or lower the limits in the binding. A deployment needs room for two allocations.',
    ...USER_FINAL,
  },
  'nomad-task-failed': {
    reason: 'Nomad did not start or end the task of an allocation.',
    remedy: 'Read idunn logs and the log of the Nomad agent. The agent must run on this machine, in no container.',
    ...SYSTEM_FINAL,
  },
});
