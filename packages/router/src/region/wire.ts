import { createHash } from 'node:crypto';
import type { Socket } from 'node:net';
import {
  type ConnectionOptions,
  connect,
  createSecureContext,
  createServer,
  type SecureContext,
  type Server,
  type TLSSocket,
} from 'node:tls';
import type { Timers } from '@idunn/kernel';
import type { z } from 'zod';
import { LIMITS } from '../limits.ts';
import { ACCEPTED, connectFailure, ignore } from '../proxy/socket.ts';
import { jsonOf } from '../state/replay.ts';
import { privateAddress } from './address.ts';
import type { PeerOpening } from './schema.ts';

/** A pre-shared key in TLS 1.3 uses SHA-256 (RFC 8446, 4.2.11). No certificate authority is trusted. */
const TLS = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256', ca: [] as string[] } as const;
const IDENTITY = 'idunn-region/1';
const LF = 0x0a;

function privatePlace(address: string): ConnectionOptions {
  const place = privateAddress(address);
  if (!place.ok) throw new Error('an address was taken without its check');
  return place.value;
}

/**
 * Connections between routers: TLS 1.3 with the region's key as the pre-shared key. Each side proves that it has the
 * key over the other's fresh random values, so no earlier message can be replayed.
 */
export class PeerWire {
  readonly #psk: Buffer;
  readonly #timers: Timers;
  readonly #placeOf: (address: string) => ConnectionOptions;
  readonly #context: SecureContext = createSecureContext(TLS);

  /** `placeOf` says where to connect for an address. */
  constructor(key: string, timers: Timers, placeOf: (address: string) => ConnectionOptions = privatePlace) {
    this.#placeOf = placeOf;
    this.#psk = createHash('sha256').update(key).digest();
    this.#timers = timers;
  }

  server(accept: (socket: Socket) => void): Server {
    const pskCallback = (_: TLSSocket, identity: string): Buffer | null => (identity === IDENTITY ? this.#psk : null);
    return createServer({ ...ACCEPTED, ...TLS, handshakeTimeout: LIMITS.handshakeMs, pskCallback }, accept);
  }

  /** Starts a connection. An error whose `syscall` is `connect` means that nothing was sent. */
  dial(address: string, opening: PeerOpening): TLSSocket {
    const options: ConnectionOptions & { readonly allowHalfOpen: true } = {
      ...this.#placeOf(address),
      allowHalfOpen: true,
      secureContext: this.#context,
      pskCallback: () => ({ psk: this.#psk, identity: IDENTITY }),
      // Called only if the server presents a certificate instead of the pre-shared key.
      checkServerIdentity: () => new Error('it does not have the key of the region'),
    };
    const socket = connect(options);
    const late = (): void => void socket.destroy(connectFailure('ETIMEDOUT', 'no connection in time'));
    const withdraw = this.#timers.after(LIMITS.connectMs, late);
    const unsent = (error: Error): void => void Object.assign(error, { syscall: 'connect' });
    socket.setNoDelay(true).on('error', ignore).once('error', unsent).once('close', withdraw);
    // TLS only emits the error of a stream that carries it, and would then end with an error of its own.
    socket.once('error', (error: Error) => socket.destroy(error));
    socket.once('secureConnect', () => {
      withdraw();
      socket.off('error', unsent);
    });
    socket.write(lineOf(opening));
    return socket;
  }

  /** Sends one request on its own connection. */
  ask<T>(address: string, opening: PeerOpening, schema: z.ZodType<T>): Promise<PeerReply<T>> {
    const socket = this.dial(address, opening);
    return new Promise((resolve) => {
      readLine(socket, schema, LIMITS.peerMs, this.#timers, (reply) => {
        socket.destroy();
        resolve(reply);
      });
    });
  }
}

/** `refused`: the machine is up, but nothing listens on the port. */
export type PeerReply<T> = { readonly said: T } | { readonly because: string; readonly refused: boolean };

export const lineOf = (message: unknown): string => `${JSON.stringify(message)}\n`;

/** Reads one line of JSON, then pauses the connection and leaves the remaining bytes unread. */
export function readLine<T>(
  socket: Socket,
  schema: z.ZodType<T>,
  withinMs: number,
  timers: Timers,
  then: (reply: PeerReply<T>) => void,
): void {
  const pieces: Buffer[] = [];
  let bytes = 0;
  const settle = (reply: PeerReply<T>, rest?: Buffer): void => {
    withdraw();
    socket.pause().off('data', data).off('end', ended).off('close', ended);
    if (rest !== undefined && rest.length > 0) socket.unshift(rest);
    then(reply);
  };
  const fail = (because: string): void => settle({ because, refused: because === 'ECONNREFUSED' });
  const ended = (): void => {
    const error: NodeJS.ErrnoException | null = socket.errored;
    fail(error?.code ?? 'the connection ended');
  };
  const data = (piece: Buffer): void => {
    const end = piece.indexOf(LF);
    pieces.push(end === -1 ? piece : piece.subarray(0, end));
    bytes += piece.length;
    if (bytes > LIMITS.peerLineBytes) return fail('it says too much');
    if (end === -1) return;
    const parsed = schema.safeParse(jsonOf(Buffer.concat(pieces).toString('utf8')));
    if (parsed.success) settle({ said: parsed.data }, piece.subarray(end + 1));
    else fail('what it says is not valid');
  };
  const withdraw = timers.after(withinMs, () => fail(`no answer within ${withinMs} ms`));
  socket.on('data', data).on('end', ended).on('close', ended);
}
