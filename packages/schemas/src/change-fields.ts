// Fields that several requests and answers have.
import { z } from 'zod';

/** Consents, as the `questions` of a refusal name them. The daemon stores a lasting one in the binding. */
export const acceptShape = { accept: z.exactOptional(z.array(z.string().min(1).max(4_200)).max(256)) };

/** Names a service's settings as they were before a change. They return if the deployment of the change fails. */
export const checkpointShape = { checkpoint: z.exactOptional(z.string().max(128)) };

/** What Idunn asks before a loss, each with the consent that `accept` must give. */
export const questions = z.array(z.object({ consent: z.string(), danger: z.string() }));
