import { z } from 'zod';
import { FIRST_INCIDENT_CODES, type IncidentCode, LATER_INCIDENT_CODES } from '../model/incident-code.ts';
import { momentSchema, nameSchema } from './fields.ts';

/**
 * An incident that is open, or that has closed but whose closing has not reached every notifier. The record is then
 * deleted. The history keeps when it opened and closed.
 */
export const incidentSchema = z.strictObject({
  schema: z.literal('idunn.incident/v1'),
  id: nameSchema,
  target: nameSchema,
  code: z.enum(FIRST_INCIDENT_CODES),
  detail: z.string().max(65_536),
  openedAt: momentSchema,
  /** True once every notifier, if there are any, has received its opening. */
  told: z.boolean(),
  /** Absent while the incident is open. */
  closedAt: z.exactOptional(momentSchema),
});
export const laterIncidentSchema = incidentSchema.extend({
  schema: z.literal('idunn.later-incident/v1'),
  code: z.enum(LATER_INCIDENT_CODES),
});
/** This record kind accepts any code, and readers skip unknown codes. So a new code needs no new record kind. */
export const furtherIncidentSchema = incidentSchema.extend({
  schema: z.literal('idunn.further-incident/v1'),
  code: nameSchema,
});
export type IncidentRecord = Omit<z.infer<typeof incidentSchema>, 'schema' | 'code'> & { code: IncidentCode };

/**
 * Marks an open incident whose cause keeps returning. This record is stored under the incident's key, and applies only
 * to the incident that its field `incident` names.
 */
export const flappingSchema = z.strictObject({
  schema: z.literal('idunn.flapping/v1'),
  target: nameSchema,
  incident: nameSchema,
  longestPauseMs: z.number().nonnegative(),
});

export const INCIDENT_KINDS = ['incident', 'later-incident', 'further-incident'] as const;
export type IncidentKind = (typeof INCIDENT_KINDS)[number];

export function incidentKind(code: IncidentCode): IncidentKind {
  if (FIRST_INCIDENT_CODES.some((first) => first === code)) return 'incident';
  return LATER_INCIDENT_CODES.some((later) => later === code) ? 'later-incident' : 'further-incident';
}

/** One cause has one incident, however often it is observed. A closed incident is stored under its own id. */
export const incidentKey = (target: string, code: string): string => `${target}:${code}`;
