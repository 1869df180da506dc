// Lists the networks and volumes that a project names, and remembers them for the other projects on the machine.
import { join } from 'node:path';
import { makeDirectory } from '@idunn/system/files';
import { z } from 'zod';
import type { ComposeContext } from '../context.ts';
import { type ComposeModel, unescaped } from '../model.ts';
import { projectDirectory } from '../names.ts';
import { readStored, updateStored } from '../run/stored.ts';

const namedSchema = z.object({
  kind: z.enum(['network', 'volume']),
  name: z.string(),
  isExternal: z.boolean(),
  /** The file gives no name, so Compose has made one from the project's. */
  isDefault: z.boolean(),
});
export type NamedResource = z.infer<typeof namedSchema>;

const storedSchema = z.object({ release: z.string().default(''), named: z.array(namedSchema).readonly().default([]) });
type StoredNames = z.infer<typeof storedSchema>;

/** The networks and volumes of a model as it was written. Pure. */
export function namedIn(model: ComposeModel): readonly NamedResource[] {
  return (['network', 'volume'] as const).flatMap((kind) =>
    Object.entries(model[`${kind}s`] ?? {}).map(([key, { name = key, external }]) => ({
      kind,
      name: unescaped(name),
      isExternal: Boolean(external),
      isDefault: !external && name === `${model.name}_${key}`,
    })),
  );
}

const namesFile = (context: ComposeContext, target: string): string =>
  join(projectDirectory(context, target), 'names.json');

/** What the project's last started release names. */
export const readNames = (context: ComposeContext, target: string): Promise<StoredNames> =>
  readStored(namesFile(context, target), storedSchema).catch(() => storedSchema.parse({}));

/** The file only feeds advice and questions. So it is not synced to disk, and a failure to write it stops nothing. */
export async function rememberNames(context: ComposeContext, target: string, names: StoredNames): Promise<void> {
  await makeDirectory(projectDirectory(context, target))
    .then(() => updateStored(namesFile(context, target), storedSchema, { isCopy: true }, () => names))
    .catch(() => null);
}
