import { entries, systemFinal, systemRetryable, userFinal } from './entry.ts';

export const agentErrors = entries({
  'agent-not-granted': userFinal({
    reason: 'The owner of the machine has not allowed a service, a program or a path that the plan names.',
    remedy: 'On that machine, add the lines of the message to agent.toml. The agent needs no restart.',
  }),
  'agent-not-joined': userFinal({
    reason: 'This agent belongs to no fleet yet.',
    remedy: 'Run idunn machine add NAME where the daemon runs, and here the join command that it prints.',
  }),
  'agent-already-joined': userFinal({
    reason: 'This agent belongs to a fleet at another address.',
    remedy: 'To leave that fleet, repeat the command with --again. For two fleets, use two directories.',
  }),
  'agent-already-running': systemRetryable({
    reason: 'Another agent holds this directory, and does not make way.',
    remedy: 'End that agent’s process, then start this one again. The programs run on.',
  }),
  'agent-install-failed': systemFinal({
    reason: 'The system did not take the unit or task that starts the agent.',
    remedy: 'Fix what the message names, or start the agent’s run command by your own means.',
  }),
  'agent-folder-occupied': userFinal({
    reason: 'The directory holds other files, and is no agent’s folder.',
    remedy: 'Name a directory that is new or empty.',
  }),
  'replaced-still-starts': userFinal({
    reason: 'A unit or task that agent.toml lists under replaces may still run the program, or is not there.',
    remedy: 'On that machine, disable and stop it, correct its name, or take it out of replaces.',
  }),
});
