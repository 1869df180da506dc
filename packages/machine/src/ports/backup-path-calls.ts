import type { HostBackups } from '@idunn/host';
import { backupContents, copiedFromBackup } from '@idunn/schemas';
import { z } from 'zod';
import { count, name, object, outcome, plan, text } from './common-shapes.ts';
import type { CallRows, CallSubject } from './row.ts';

const source = { id: name, file: text, plan: plan.refine(({ state }) => state !== null, 'the plan has no state') };
const query = object({ path: text.exactOptional(), search: text.exactOptional(), offset: count, limit: count });

const about = (request: z.infer<z.ZodObject<typeof source>>): CallSubject => ({
  target: request.plan.target,
  state: request.plan.state,
  backups: [request.file],
});

/** The calls about single paths of a backup. */
export const backupPaths: CallRows<Pick<HostBackups, 'browse' | 'copyPath'>> = {
  browse: {
    args: z.tuple([object({ ...source, query })]),
    answer: outcome(backupContents.omit({ schema: true, target: true, file: true })),
    about,
    long: 'own',
    optional: true,
  },
  copyPath: {
    args: z.tuple([object({ ...source, path: text, mode: copiedFromBackup.shape.mode })]),
    answer: outcome(copiedFromBackup.omit({ schema: true, target: true, file: true, mode: true })),
    about,
    long: 'own',
    optional: true,
  },
};
