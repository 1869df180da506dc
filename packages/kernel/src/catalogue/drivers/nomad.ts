import { entries, systemFinal, userFinal } from '../entry.ts';

export const nomadErrors = entries({
  'nomad-request-refused': userFinal({
    reason: 'Nomad answered a request with an error.',
    remedy:
      'Check [nomad] in fleet.toml or agent.toml. After a 403, give the token the policy in docs/guides/nomad.md.',
  }),
  'nomad-node-unusable': userFinal({
    reason: 'The Nomad node of this machine cannot take an allocation.',
    remedy: 'Point nomad.address at the client agent of this machine, enable raw_exec, and make the node eligible.',
  }),
  'nomad-memory-unset': userFinal({
    reason: 'Nomad limits the memory of every task, and the binding sets no limit.',
    remedy: 'Set limits.memory_bytes in the binding.',
  }),
  'nomad-placement-failed': userFinal({
    reason: 'Nomad found no room for the allocation on the node of this machine.',
    remedy: 'Make room on the node, or lower the limits in the binding. A deployment needs room for two allocations.',
  }),
  'nomad-task-failed': systemFinal({
    reason: 'Nomad did not start or end the task of an allocation.',
    remedy: 'Read idunn logs and the log of the Nomad agent. The agent must run on this machine, in no container.',
  }),
});
