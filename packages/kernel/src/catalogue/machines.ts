import { entries, systemRetryable, userFinal } from './entry.ts';

export const machinesErrors = entries({
  'machines-not-configured': userFinal({
    reason: 'The fleet does not say where the daemon listens for agents.',
    remedy:
      'Run idunn machine add USER@SERVER, which sets that up. ' +
      'Or add the two lines [machines] and listen = "10.8.0.1:7443", with a private address of this machine ' +
      'that the other one can reach. Then run the command again; the daemon needs no restart.',
  }),
  'machine-name-invalid': userFinal({
    reason: 'This cannot be the name of another machine.',
    remedy: 'Choose a name of lower-case letters, digits and inner dashes, other than local.',
  }),
  'machine-name-unknown': userFinal({
    reason: 'No machine with an agent has this name.',
    remedy: 'Run idunn machine list for the names.',
  }),
  'machine-exists': userFinal({
    reason: 'An agent has already joined under this name.',
    remedy: 'Choose another name, or run idunn machine remove NAME first.',
  }),
  'machine-attached': userFinal({
    reason: 'The machine’s agent answers, so the machine is not destroyed.',
    remedy: 'Take its services down with idunn down, then remove the machine without --destroyed.',
  }),
  'route-on-machine': userFinal({
    reason: 'A service has a route, and its machine runs Windows, where the agent has no router.',
    remedy:
      'Take [route] out of the binding. In the recipe, write routed = false and the protocol under [service]. ' +
      'Name where the program listens in [endpoint].',
  }),
  'not-on-machine': userFinal({
    reason: 'The command works only for services on the daemon’s own machine.',
    remedy: 'See in docs/reference/combinations.md what works through an agent.',
  }),
  'agent-silent': systemRetryable({
    reason: 'The agent of the service’s machine, or the API server of its cluster, does not answer.',
    remedy: 'Look at that machine’s network and its agent. For a cluster, run idunn doctor.',
  }),
  'machine-not-joined': userFinal({
    reason: 'The service’s machine was invited, and no agent has joined.',
    remedy: 'Join and start the agent there, and run the command again. idunn machine add NAME gives a new code.',
  }),
  'machine-changed': userFinal({
    reason: 'The binding names another machine than the one that the service is on.',
    remedy: 'Run idunn move SERVICE MACHINE, which takes the data along.',
  }),
  'service-not-movable': userFinal({
    reason: 'The service cannot move to another machine as it is now.',
    remedy: 'Remove the cause that the message names, and run idunn move again.',
  }),
  'machine-removed': userFinal({
    reason: 'The service’s machine was removed, so Idunn cannot see or stop what runs there.',
    remedy:
      'Add the machine again, or put its [cluster] table back. If nothing runs there, run idunn machine remove with --destroyed.',
  }),
});
