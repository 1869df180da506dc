import { z } from 'zod';
import { absolutePath, id, ref } from '../document/fields.ts';
import { parseOrigin } from '../names/origin.ts';

const CATALOGUE_LIMIT = 16;

/**
 * The catalogue that every fleet has, unless its table says `enabled = false`. Its templates rely on what Coolify
 * does, which changes with them. So Idunn reads one commit. Run `npm run compose-templates` before you move it.
 */
export const DEFAULT_CATALOGUE = {
  name: 'coolify',
  origin: 'https://github.com/coollabsio/coolify.git',
  commit: '3f0f7b9381a5c1d5c8545a73a896363a8e3a9f52',
  committedAt: '2027-01-02T11:49:53Z',
} as const;

const catalogue = z.strictObject({
  origin: z
    .string()
    .max(4_096)
    .refine(
      (text) => /^(?:https|file)$/.test(parseOrigin(text)?.transport ?? ''),
      'an https URL without user and password, or an absolute path',
    )
    .optional(),
  ref: ref.optional(),
  token_file: absolutePath.optional(),
  token_user: z
    .string()
    .regex(/^[^\p{Cc}:]{1,200}$/u, 'a user name without a colon')
    .optional(),
  ca_file: absolutePath.optional(),
  enabled: z.boolean().optional(),
});

/** `[catalogue.NAME]`: a Git repository of templates. */
export const catalogueTables = z
  .record(id, catalogue)
  .refine((all) => Object.keys(all).length <= CATALOGUE_LIMIT, `at most ${CATALOGUE_LIMIT} catalogues`)
  .refine(
    (all) => Object.entries(all).every(([name, one]) => one.origin !== undefined || name === DEFAULT_CATALOGUE.name),
    'an origin for each catalogue',
  );

export type CatalogueTables = z.infer<typeof catalogueTables>;
export type CatalogueSettings = Omit<z.infer<typeof catalogue>, 'origin' | 'enabled'> & {
  readonly name: string;
  readonly origin: string;
};

/** The fleet's catalogues in the order in which a name is looked up: the team's own, and then the default one. */
export function cataloguesOf(tables: CatalogueTables = {}): readonly CatalogueSettings[] {
  const { [DEFAULT_CATALOGUE.name]: last = {}, ...own } = tables;
  return [...Object.entries(own), [DEFAULT_CATALOGUE.name, last] as const].flatMap(
    ([name, { enabled = true, origin = DEFAULT_CATALOGUE.origin, ...rest }]) => {
      const tested = origin === DEFAULT_CATALOGUE.origin && rest.ref === undefined && { ref: DEFAULT_CATALOGUE.commit };
      return enabled ? { name, origin, ...rest, ...tested } : [];
    },
  );
}
