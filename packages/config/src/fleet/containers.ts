import { z } from 'zod';
import { word } from '../document/fields.ts';

/** Names the API socket of Podman or Docker. */
export const containersTable = z.strictObject({ socket: word.min(1).max(107).startsWith('/', 'an absolute path') });
