import { entries, SYSTEM_FINAL, SYSTEM_RETRYABLE, USER_FINAL } from './entry.ts';

export const agentErrors = entries({
  'agent-not-granted': {
    reason: 'The owner of the machine has not granted a target, a program or a path that the plan names.',
    remedy: 'On that machine, add the lines of the message to agent.toml. The agent needs no restart.',
    ...USER_FINAL,
  },
  'agent-not-joined': {
    reason: 'This agent belongs to no fleet yet.',
    remedy: 'Run idunn machine add NAME where the daemon runs, and here the join command that it prints.',
    ...USER_FINAL,
  },
  'agent-already-joined': {
    reason: 'This agent belongs to a fleet at another address.',
    remedy: 'To leave that fleet, repeat the command with --again. For two fleets, use two directories.',
    ...USER_FINAL,
  },
  'agent-already-running': {
    reason: 'Another agent holds this directory, and does not make way.',
    remedy: 'End that agent’s process, then start this one again. The programs run on.',
    ...SYSTEM_RETRYABLE,
  },
  'agent-install-failed': {
    reason: 'The system did not take the unit or task that starts the agent.',
    remedy: 'Mend what the message names, or start the agent’s run command by your own means.',
    ...SYSTEM_FINAL,
  },
  'agent-folder-occupied': {
    reason: 'The directory holds other files, and is no agent’s folder.',
    remedy: 'Name a directory that is new or empty.',
    ...USER_FINAL,
  },
  'replaced-still-starts': {
    reason: 'A unit or task that agent.toml lists under replaces may still start the program.',
    remedy: 'On that machine, disable and stop it, or take it out of replaces.',
    ...USER_FINAL,
  },
});
