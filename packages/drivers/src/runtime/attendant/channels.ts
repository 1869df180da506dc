import type { ChannelPort } from '@idunn/authority';
import type { Outcome } from '@idunn/kernel';
import { keepNewest } from '@idunn/system';
import type { AttendantDriver } from './driver.ts';

const REMEMBERED = 4_096;

/** Whether the activation's launch document says that its program is attended. */
export type IsAttended = (activation: string) => Promise<boolean>;

/**
 * Routes each call to the attendant or to the program's own channel, as the launch document says. The document is
 * durable, so a restarted daemon chooses the same way.
 */
export function channelsOf(embedded: ChannelPort, attendant: AttendantDriver, isAttended: IsAttended): ChannelPort {
  /** Caches the SDK programs, to avoid reading their signed documents during the write gap. */
  const speaking = new Map<string, true>();
  const byDocument = async (activation: string): Promise<ChannelPort> =>
    attendant.holds(activation) || (!speaking.has(activation) && (await isAttended(activation))) ? attendant : embedded;
  return {
    async open(handle) {
      const channel = await byDocument(handle.activation);
      const opened = await channel.open(handle);
      if (opened.ok && channel === embedded) keepNewest(speaking, handle.activation, true, REMEMBERED);
      return opened;
    },
    prepareToAttend: async () => attendant.prepareToAttend?.(),
    // Only an opened channel has a presence, so the document need not be read.
    presence: (activation) => (attendant.holds(activation) ? attendant : embedded).presence(activation),
    listened: (activation) => attendant.listened?.(activation) ?? null,
    echo: async (activation, nonce, withinMs) => (await byDocument(activation)).echo(activation, nonce, withinMs),
    relinquish: async (activation, request, withinMs) =>
      (await byDocument(activation)).relinquish(activation, request, withinMs),
    withdraw: async (activation, requestId) => (await byDocument(activation)).withdraw(activation, requestId),
    grant: async (activation, grant) => (await byDocument(activation)).grant(activation, grant),
    lastReading: async (activation) => (await attendant.lastReading?.(activation)) ?? null,
    async close(activation) {
      await Promise.all([embedded.close(activation), attendant.close(activation)]);
    },
    subscribe(listener) {
      embedded.subscribe(listener);
      attendant.subscribe(listener);
    },
  };
}

/**
 * Gives the grantee access to the state before delivering the grant. The lease row already names it, and no other
 * activation gets access.
 */
export function openingFirst(
  channels: ChannelPort,
  open: (activation: string) => Promise<Outcome<'open'>>,
): ChannelPort {
  return {
    ...channels,
    async grant(activation, grant) {
      const opened = await open(activation);
      return opened.ok ? channels.grant(activation, grant) : opened;
    },
  };
}
