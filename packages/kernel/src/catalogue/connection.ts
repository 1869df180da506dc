import { entries, systemFinal, systemRetryable, userFinal, userRetryable } from './entry.ts';

export const connectionErrors = entries({
  'join-code-mistyped': userFinal({
    reason: 'The join code is incomplete, or one of its letters is wrong.',
    remedy: 'Compare it with what idunn machine add printed: seven groups of four letters and digits.',
  }),
  'join-code-wrong': userFinal({
    reason: 'The hub does not know this join code.',
    remedy: 'Check the address. Only the newest code of a machine works; idunn machine add NAME makes a new one.',
  }),
  'join-code-used': userFinal({
    reason: 'Another agent has already joined with this code.',
    remedy: 'If that agent was not yours, run idunn machine remove NAME. idunn machine add NAME makes a new code.',
  }),
  'join-code-expired': userFinal({
    reason: 'The join code is more than 15 minutes old, or the daemon’s machine has booted since it was made.',
    remedy: 'Run idunn machine add NAME again, and join with the new code.',
  }),
  'join-name-held': userFinal({
    reason:
      'This name belongs to a removed machine with another key or other network cards, whose programs may run on.',
    remedy:
      'Add this machine under another name. Or, once nothing runs on the removed one, run idunn machine remove NAME --destroyed, and add it again.',
  }),
  'hub-unreachable': systemRetryable({
    reason: 'The agent has no connection to the hub.',
    remedy:
      'If this lasts, check that the daemon runs, listen under [machines] in fleet.toml, and the network between.',
  }),
  'hub-not-trusted': userFinal({
    reason: 'What answers at the hub’s address has not proven that it is the hub.',
    remedy:
      'Check the address, and for wss:// the certificate; ca_file under [hub] in agent.toml names its authority. If the fleet has a new key, join again.',
  }),
  'hub-protocol': userFinal({
    reason: 'What answers at the hub’s address speaks another protocol than the agent.',
    remedy: 'Check the address. If it is right, copy the agent from that daemon: idunn machine agent DIRECTORY.',
  }),
  'hub-address-invalid': userFinal({
    reason: 'The hub’s address is no ws:// or wss:// address.',
    remedy: 'Use the address that idunn machine add printed, such as ws://10.8.0.1:7443.',
  }),
  'hub-needs-tls': userFinal({
    reason: 'Hub and agent talk without TLS only over a private address.',
    remedy:
      'Use an address of a private network or a VPN. Or give [machines] in fleet.toml a certificate, and dial wss://.',
  }),
  'hub-cannot-listen': userRetryable({
    reason: 'The hub cannot listen for agents.',
    remedy:
      'Check [machines] in fleet.toml: an address of this machine, a free port, and a key that fits the certificate.',
  }),
  'agent-not-enrolled': userFinal({
    reason: 'The hub does not know this agent’s key.',
    remedy: 'Run idunn machine add NAME on the daemon’s machine, and join with the new code.',
  }),
  'agent-removed': userFinal({
    reason: 'This machine was removed from the fleet. Its programs run on.',
    remedy: 'To bring it back, run idunn machine add NAME on the daemon’s machine, and join with the new code.',
  }),
  'agent-replaced': userFinal({
    reason: 'A newer agent on this machine has taken this one’s place. The programs run on.',
    remedy: 'Nothing is needed. See that only one agent starts at boot or logon.',
  }),
  'agent-twin': userRetryable({
    reason: 'An agent with the same key is attached from another boot.',
    remedy:
      'After a reboot this passes within 10 s. If the agent’s folder was copied, let the copy join under a name of its own.',
  }),
  'agent-copied': userFinal({
    reason: 'The agent has a known key, but its machine has none of the network cards that the hub knows.',
    remedy:
      'A copy joins under a new name. For new cards, run idunn machine remove NAME --destroyed, and add it again.',
  }),
  'agent-too-old': userFinal({
    reason: 'The agent does not know a call, or a field of the plan, that the daemon sent.',
    remedy:
      'Repeat idunn machine add USER@SERVER. For an agent that you installed by hand, ' +
      'run idunn machine agent DIRECTORY, copy that folder to the machine, and start the agent from it.',
  }),
  'agent-answer-invalid': systemFinal({
    reason: 'The agent’s answer has an unknown form, or is about something that the daemon did not ask.',
    remedy: 'Compare the versions in idunn machine list. Run the agent that idunn machine agent DIRECTORY writes.',
  }),
});
