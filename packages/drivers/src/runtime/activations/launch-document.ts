import { join } from 'node:path';
import type { MintRequest } from '@idunn/authority';
import { traitsOf } from '@idunn/config';
import { type Header, type JsonObject, publicKeyOf, type SigningKey } from '@idunn/kernel';
import type { Activation } from '@idunn/readiness';
import type { ProbeWords } from './probe-command.ts';
import { loginSecretNames } from './secrets.ts';

/** The observer's socket and the key that verifies its messages. */
export interface ObserverEndpoint {
  readonly socket: string;
  readonly keyId: string;
  /** Raw Ed25519 public key, base64. */
  readonly publicKey: string;
}

/** The longest interval between two presence reports. */
const LONGEST_SILENCE_MS = 120_000;
/** Presence reports per freshness period. More than two, so that one lost report does not make the presence stale. */
const PRESENCES_PER_FRESHNESS = 2.5;

/** How often a program repeats its presence. */
export const presenceEveryMs = (freshnessMs: number): number =>
  Math.max(1, Math.min(LONGEST_SILENCE_MS, Math.floor(freshnessMs / PRESENCES_PER_FRESHNESS)));

export interface Minted {
  readonly activation: Activation;
  readonly request: MintRequest;
  readonly observer: ObserverEndpoint | null;
  /** The probe with its placeholders filled; `null` for a program that uses the SDK. */
  readonly probe: ProbeWords | null;
  /** Where the program serves if its recipe asks for a Unix socket. */
  readonly socket: string;
  readonly audience: Header['audience'];
  readonly authorityKey: SigningKey;
}

/**
 * The launch document `idunn.launch/v1` of docs/reference/workload-protocol.md. It names secrets and never holds one.
 */
export function launchDocument(minted: Minted): JsonObject {
  const { activation, request, observer, probe, socket, audience, authorityKey } = minted;
  const { state, launch } = request;
  return {
    header: headerFor('idunn.launch/v1', request, audience, authorityKey),
    target: activation.target,
    incarnation: activation.incarnation,
    activation: activation.activation,
    authority: { keyId: authorityKey.keyId, publicKey: publicKeyOf(authorityKey.privateKey) },
    observer: observer === null ? null : { ...observer },
    endpoint: activation.endpoint === null ? null : { ...activation.endpoint },
    ...(launch.endpoint?.socket === true ? { socket } : {}),
    expected: request.expected as unknown as JsonObject,
    // A further replica uses the database, but never holds the lease.
    state:
      state === null || isWithoutLease(state, request)
        ? null
        : {
            stateId: state.stateId,
            schema: state.schema,
            accepts: state.accepts,
            stores: state.stores.map(({ id, kind, path }) => ({ id, kind, path: join(state.root, path) })),
          },
    presenceEveryMs: presenceEveryMs(request.expected.health.freshnessMs),
    secrets: [...launch.secrets.map((secret) => secret.name), ...Object.values(loginSecretNames(state))],
    ...attended(request, probe),
  };
}

/** Whether the activation uses a state without its lease, as a further replica does. */
const isWithoutLease = (state: MintRequest['state'], { expected }: MintRequest): boolean =>
  expected.state === null && (traitsOf(state).isFencedByLogin || traitsOf(state).keepsUnchanged);

/** The attendant's section of the launch document. It is empty for a program that uses the SDK. */
function attended({ health, launch, state }: MintRequest, probe: ProbeWords | null): JsonObject {
  if (health.kind === 'idunn' || probe === null) return {};
  const { intervalMs, timeoutMs, successes, failures } = health;
  const bound = [
    ...launch.secrets.flatMap(({ name, variables = [] }) => variables.map((variable) => [variable, name])),
    ...Object.entries(loginSecretNames(state)),
  ];
  const named = probe.kind === 'command' && bound.length > 0 ? { secretVariables: Object.fromEntries(bound) } : {};
  // An older attendant ignores `socket` and would run the command outside the service, so it gets an empty argv.
  const withheld = 'socket' in probe ? { argv: [] } : {};
  const { manager } = launch;
  const relay = manager && 'port' in manager && manager.port !== undefined ? { hasPortRelay: true } : {};
  const early = traitsOf(state).mayOverlap ? { runsBeforeGrant: true } : {};
  return {
    attended: {
      probe: { ...probe, ...named, ...withheld },
      intervalMs,
      timeoutMs,
      successes,
      failures,
      ...relay,
      ...early,
    },
  };
}

/** The activation record, signed, so that a later daemon can answer a repeated mint from it. */
export const activationStatement = ({ activation, request, audience, authorityKey }: Minted): JsonObject => ({
  header: headerFor('idunn.activation/v1', request, audience, authorityKey),
  record: activation as unknown as JsonObject,
});

const headerFor = (
  schema: string,
  request: MintRequest,
  audience: Header['audience'],
  authorityKey: SigningKey,
): JsonObject => ({
  schema,
  issuer: authorityKey.keyId,
  audience,
  subject: request.activation,
  requestId: request.requestId,
  sequence: 1,
});
