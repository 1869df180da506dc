import type { Socket } from 'node:net';
import type { Clock, Refusal, Timers } from '@idunn/kernel';
import { lineReader } from '@idunn/readiness';
import { z } from 'zod';
import { MAX_HINT_BACKLOG_BYTES, MAX_PRESENCE_CONNECTIONS, USER_SHARE } from '../limits.ts';
import type { IncomingPresence, Observer } from '../observer.ts';
import { UserShare } from './user-share.ts';

const envelopeSchema = z.looseObject({ payload: z.string() });
/** The only part of an envelope that may be read before verification: the activation that it claims to come from. */
const claimSchema = z.looseObject({
  header: z.looseObject({ subject: z.string().min(1).max(512), sequence: z.int().positive() }),
});

interface Connection {
  readonly socket: Socket;
  /** The quota of the connecting user. It is `null` for the observer's own user, who could kill the observer anyway. */
  readonly share: UserShare<Connection> | null;
  /** True once a presence from this connection was accepted. */
  proven: boolean;
  /** The newest unprocessed presence. It replaces any older one, so a flood builds no queue. */
  inbox: IncomingPresence | null;
  /** Only the newest presence of an activation that is not current is kept. */
  early: IncomingPresence | null;
}

/**
 * The workloads' connections. Each holds at most one incomplete line, one unprocessed presence and one that came too
 * early. Connections are served round-robin, and each user has a quota, so that none can starve the others.
 */
export function workloadConnections(ports: {
  readonly observer: Observer;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The peer's uid. `null` for our own user, or if the runtime cannot query it. */
  readonly otherUser: (socket: Socket) => number | null;
  /** Lets other work go first, then calls `turn`. */
  readonly yieldTo: (turn: () => void) => void;
  readonly log: (text: string) => void;
}): { accept(socket: Socket): void; count(): number; close(): void } {
  const { observer, clock } = ports;
  const connections = new Set<Connection>();
  const shares = new Map<number, UserShare<Connection>>();
  const ready: Connection[] = [];
  let turning = false;

  observer.onActivated((activation) => {
    for (const connection of connections) {
      if (connection.early?.claimed !== activation) continue;
      const { early } = connection;
      connection.early = null;
      hear(connection, early);
    }
  });

  function hear(connection: Connection, incoming: IncomingPresence): void {
    if (observer.hear(incoming) === 'unknown-activation') connection.early = incoming;
  }

  function turn(): void {
    const connection = ready.shift();
    turning = ready.length > 0;
    if (turning) ports.yieldTo(turn);
    const incoming = connection?.inbox ?? null;
    if (connection === undefined || incoming === null) return;
    connection.inbox = null;
    if (connections.has(connection)) hear(connection, incoming);
  }

  function enqueue(connection: Connection, incoming: IncomingPresence): void {
    const waits = connection.inbox !== null;
    connection.inbox = incoming;
    if (waits) return;
    ready.push(connection);
    if (!turning) {
      turning = true;
      ports.yieldTo(turn);
    }
  }

  function take(connection: Connection, type: string, envelope: unknown, capacity: unknown): void {
    if (type !== 'presence') return;
    const claim = claimOf(envelope);
    if (claim === null) return ports.log('a presence without a readable header was dropped');
    enqueue(connection, {
      envelope,
      ...(capacity !== undefined && { capacity }),
      claimed: claim.subject,
      sequence: claim.sequence,
      receivedAtMs: clock.monotonicMs(),
      answer: (refused) => {
        connection.proven ||= refused === null;
        hint(connection.socket, claim.sequence, refused);
      },
    });
  }

  function drop(connection: Connection): void {
    connection.socket.destroy();
    connections.delete(connection);
    connection.share?.leave(connection);
  }

  /**
   * Makes room for a new connection by dropping the oldest with no accepted presence. Other users' connections go
   * before our own.
   */
  function makeRoom(among: ReadonlySet<Connection>, most: number): boolean {
    if (among.size < most) return true;
    const unproven = [...among].filter(({ proven }) => !proven);
    const oldest = unproven.find(({ share }) => share !== null) ?? unproven[0];
    if (oldest !== undefined) drop(oldest);
    return oldest !== undefined;
  }

  function shareOf(uid: number | null): UserShare<Connection> | null {
    if (uid === null) return null;
    const share = shares.get(uid) ?? new UserShare(ports.timers, () => shares.delete(uid));
    shares.set(uid, share);
    return share;
  }

  function listen(connection: Connection): void {
    const { socket, share } = connection;
    const read = lineReader((type, envelope, capacity) => {
      share?.spend(1, 0);
      take(connection, type, envelope, capacity);
    });
    socket.on('data', (chunk: Buffer) => {
      share?.spend(0, chunk.length);
      if (!read(chunk)) socket.destroy();
    });
    socket.on('error', () => undefined);
    socket.on('close', () => drop(connection));
    if (share === null) return;
    const withdraw = ports.timers.after(USER_SHARE.proveWithinMs, () => {
      if (!connection.proven) drop(connection);
    });
    socket.on('close', withdraw);
  }

  return {
    accept(socket) {
      const share = shareOf(ports.otherUser(socket));
      // Connecting counts as a line.
      share?.spend(1, 0);
      const isInShare = share === null || (!share.isSpent && makeRoom(share.connections, USER_SHARE.connections));
      if (!isInShare || !makeRoom(connections, MAX_PRESENCE_CONNECTIONS)) return void socket.destroy();
      const connection: Connection = { socket, share, proven: false, inbox: null, early: null };
      connections.add(connection);
      share?.connections.add(connection);
      listen(connection);
    },
    count: () => connections.size,
    close() {
      for (const { socket } of connections) socket.destroy();
      connections.clear();
    },
  };
}

function claimOf(envelope: unknown): { subject: string; sequence: number } | null {
  try {
    const { payload } = envelopeSchema.parse(envelope);
    return claimSchema.parse(JSON.parse(Buffer.from(payload, 'base64').toString('utf8'))).header;
  } catch {
    return null;
  }
}

/**
 * Tells a program whether its presence was accepted. This is only for its log, so it is dropped if the program does not
 * read.
 */
function hint(socket: Socket, sequence: number, refused: Refusal | null): void {
  if (socket.destroyed || socket.writableLength > MAX_HINT_BACKLOG_BYTES) return;
  const said =
    refused === null
      ? { type: 'presence-ack', sequence }
      : { type: 'presence-refused', sequence, code: refused.code, reason: refused.reason };
  socket.write(`${JSON.stringify(said)}\n`);
}
