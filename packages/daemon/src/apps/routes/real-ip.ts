import type { RecordKind } from '@idunn/kernel';
import { z } from 'zod';

const SCHEMA = 'idunn.real-ip/v1';

/** Version 0.3.0 noted which services get `X-Real-IP`. All do now, and the kind stays so that its records open. */
export const REAL_IP_KIND: RecordKind = {
  space: 'journal',
  kind: 'real-ip',
  versions: { [SCHEMA]: z.strictObject({ schema: z.literal(SCHEMA), target: z.string() }) },
};
