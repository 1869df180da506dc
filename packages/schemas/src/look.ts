import { z } from 'zod';
import { reasonShape } from './command.ts';
import { digest, instant, problem } from './common.ts';

/** A version that was built and rehearsed, and waits for a look before it goes live. */
export const waitingStatus = z.object({
  release: digest,
  /** The release that is live. The wait ends when another one goes live. */
  replaces: digest,
  revision: z.string(),
  /** The `ref` of the deployment that takes the waiting version live. */
  ref: z.string(),
  transaction: z.string(),
  actor: z.string(),
  reason: z.exactOptional(z.string()),
  since: instant,
  /** What the rehearsal found. Such a version goes live only with `deployAnyway`, or else with `needs`. */
  stoppedBy: z.exactOptional(z.string()),
  /** The consents that `accept` must give. */
  needs: z.exactOptional(z.array(z.string())),
  commitSubject: z.exactOptional(z.string()),
  /** The state of the copy on which people can try this version. Omitted while none runs. */
  copy: z.exactOptional(z.enum(['starting', 'running'])),
});

export const lookRequest = z.strictObject({
  /** Where the browser reaches the caller: a relay on loopback, or the dashboard. It decides the copy's address. */
  origin: z.url({ protocol: /^https?$/ }).max(300),
  /** The copy ends with this request, unless somebody else has opened it too. */
  holds: z.exactOptional(z.literal(true)),
});

export const lookAddress = z.object({
  schema: z.literal('idunn.look/v1'),
  target: z.string(),
  release: digest,
  /** Whoever has this address can use the copy. Under a public domain it expires after 10 minutes. */
  url: z.string(),
  /** For each address of the live service, the copy's. */
  websites: z.array(z.object({ live: z.string(), url: z.string() })),
  /** What the copy lacks. */
  warnings: z.array(z.string()),
});

/** One line of the response. With `holds`, it stays open after the address, until the copy ends. */
export const lookEvent = z.discriminatedUnion('schema', [
  z.object({ schema: z.literal('idunn.look-progress/v1'), step: z.string(), text: z.string() }),
  lookAddress,
  z.object({ schema: z.literal('idunn.look-ended/v1'), because: z.string() }),
  problem,
]);

export const discardRequest = z.strictObject({
  release: z.templateLiteral(['sha256:', z.string().regex(/^[0-9a-f]{64}$/)]),
  ...reasonShape,
});

export const discarded = z.object({ schema: z.literal('idunn.discarded/v1'), target: z.string(), release: digest });

export type WaitingStatus = z.infer<typeof waitingStatus>;
export type LookAddress = z.infer<typeof lookAddress>;
export type LookEvent = z.infer<typeof lookEvent>;
