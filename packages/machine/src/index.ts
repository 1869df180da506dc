export type * from './connection.ts';
// Aliases that keep the released names.
export type { CallDeps as CallMeans, MachineRegistry as MachineBook } from './connection.ts';
export { type AgentListener, dialHub, listenForAgents } from './edge.ts';
export { createHub, type MachineHub, type MachineHubOptions } from './hub.ts';
export { type JoinHubOptions, joinHub } from './join.ts';
export { isOpenInvitation, makeJoinCode } from './join-code.ts';
export { JOIN_CODE_MS, MAX_VALUE_BYTES } from './limits.ts';
export { greetingSchema } from './messages.ts';
export type * from './ports/agent-ports.ts';
export { readsOf, SEALED_LAYERS, unreadBy } from './ports/calls.ts';
export { type RemoteOptions, type RemotePorts, remotePorts } from './ports/remote-ports.ts';
export type { CallSubject } from './ports/row.ts';
export { type SealSecret, type SecretsPort, storedSecretsOf } from './ports/secret-calls.ts';
export { type ServedPorts, type ServeOptions, servePorts } from './ports/serve-ports.ts';
export { AgentRefused } from './ports/stubs.ts';
export type { TransferPort, UploadKind } from './ports/transfer-calls.ts';
export * from './ports/upkeep-port.ts';
export { createResponder, type Responder, type ResponderOptions } from './responder.ts';
