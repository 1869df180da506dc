import type { Audience } from '../wire/envelope.ts';
import { publicKeyFromBase64, readEnvelope, signedBy } from '../wire/envelope.ts';
import { FieldReader, ShapeError, textItem } from '../wire/shape.ts';
import { type AttendedContract, readAttended } from './attended.ts';

export const LAUNCH_SCHEMA = 'idunn.launch/v1';

export interface StoreLocation {
  readonly id: string;
  readonly kind: 'sqlite' | 'files' | 'postgres';
  /** The store's absolute path. */
  readonly path: string;
}

export interface Endpoint {
  readonly host: string;
  readonly port: number;
  /** Set by `listen`: the Unix socket used instead of the port. The whole object can be passed to `net.connect`. */
  readonly path?: string;
}

/** The public key of the daemon or the observer. */
export interface PeerKey {
  readonly keyId: string;
  /** Raw Ed25519, base64. */
  readonly publicKey: string;
}

/** The authority's description of this launch, after its signature was verified. */
export interface LaunchDocument {
  readonly audience: Audience;
  readonly target: string;
  readonly incarnation: string;
  readonly activation: string;
  readonly authority: PeerKey;
  /** `null` for the observer itself. */
  readonly observer: (PeerKey & { readonly socket: string }) | null;
  readonly endpoint: Endpoint | null;
  /** The Unix socket on which the program serves instead of the endpoint's port. */
  readonly socket?: string | null;
  /** The commit that was built. */
  readonly revision: string;
  readonly state: {
    readonly stateId: string;
    readonly schema: string;
    readonly accepts: readonly string[];
    readonly stores: readonly StoreLocation[];
  } | null;
  readonly presenceEveryMs: number;
  /** `null` if the program reports its own presence. */
  readonly attended: AttendedContract | null;
  /** The names of the secrets. Each value is in the file `secrets/NAME`. */
  readonly secrets: readonly string[];
}

/**
 * Parses the value of `launch.json`. Throws `ShapeError`, `SyntaxError` or `TypeError` if it is not a launch document.
 */
export function readLaunchDocument(value: unknown): LaunchDocument {
  const { envelope, payload } = readEnvelope(value);
  const launch = readPayload(new FieldReader(payload, 'launch'));
  if (!signedBy(envelope, publicKeyFromBase64(launch.authority.publicKey))) {
    throw new ShapeError('launch', 'signed by the authority that it names');
  }
  return launch;
}

function readPayload(shape: FieldReader): LaunchDocument {
  const header = shape.object('header');
  if (header.text('schema') !== LAUNCH_SCHEMA) throw new ShapeError('launch.header.schema', LAUNCH_SCHEMA);
  return {
    audience: readAudience(header),
    target: shape.text('target'),
    incarnation: shape.text('incarnation'),
    activation: shape.text('activation'),
    authority: readPeer(shape.object('authority')),
    observer: shape.nullable('observer', () => {
      const observer = shape.object('observer');
      return { ...readPeer(observer), socket: observer.text('socket') };
    }),
    endpoint: shape.nullable('endpoint', () => readEndpoint(shape.object('endpoint'))),
    socket: shape.nullable('socket', () => shape.text('socket')),
    revision: shape.object('expected').text('revision'),
    state: shape.nullable('state', () => readState(shape.object('state'))),
    presenceEveryMs: shape.integer('presenceEveryMs', 1),
    attended: shape.nullable('attended', () => readAttended(shape.object('attended'), shape.object('expected'))),
    secrets: shape.list('secrets', textItem),
  };
}

export function readAudience(header: FieldReader): Audience {
  const audience = header.object('audience');
  return { fleet: audience.text('fleet'), machine: audience.text('machine') };
}

const readPeer = (shape: FieldReader): PeerKey => ({ keyId: shape.text('keyId'), publicKey: shape.text('publicKey') });

const readEndpoint = (shape: FieldReader): Endpoint => ({ host: shape.text('host'), port: shape.integer('port', 1) });

function readState(state: FieldReader): NonNullable<LaunchDocument['state']> {
  return {
    stateId: state.text('stateId'),
    schema: state.text('schema'),
    accepts: state.list('accepts', textItem),
    stores: state.list('stores', (item, path) => {
      const store = new FieldReader(item, path);
      const kind = store.text('kind');
      if (kind !== 'sqlite' && kind !== 'files' && kind !== 'postgres') {
        throw new ShapeError(`${path}.kind`, 'a known kind of store');
      }
      return { id: store.text('id'), kind, path: store.text('path') };
    }),
  };
}
