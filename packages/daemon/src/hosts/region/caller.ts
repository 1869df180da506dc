import type { IncomingMessage } from 'node:http';
import type { Requester } from '@idunn/authority';
import type { PageRole } from '@idunn/client';
import { z } from 'zod';

/** Only the member socket reads this header, so a caller on any other socket cannot claim an identity with it. */
export const CALLER_HEADER = 'idunn-caller';

export const IDUNN: Requester = { actor: 'idunn', tenant: 'local' };

const roles = z.array(z.custom<PageRole>((role) => typeof role === 'string')).readonly();

const callerSchema = z.object({
  actor: z.string(),
  tenant: z.string(),
  /** The socket that the caller used, or the roles of a page session. Unknown rights are refused. */
  rights: z.union([z.enum(['operator', 'tenant']), roles, z.strictObject({ roles, services: z.array(z.string()) })]),
  /** Whether the receiver may forward the request once more, because the service has just moved on. */
  mayForward: z.boolean(),
});

/** Who made a request, as the member that first took it has proven. The receiver checks the rights. */
export type ForwardedCaller = z.infer<typeof callerSchema>;

export const callerText = (caller: ForwardedCaller): string => Buffer.from(JSON.stringify(caller)).toString('base64');

export function readCaller({ headers }: IncomingMessage): ForwardedCaller | null {
  try {
    return callerSchema.parse(JSON.parse(Buffer.from(String(headers[CALLER_HEADER]), 'base64').toString()));
  } catch {
    return null;
  }
}
