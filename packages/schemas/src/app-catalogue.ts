// The calls about catalogues of apps, and about a service that was made from one of their templates.
import { z } from 'zod';
import { reasonShape } from './command.ts';

const listedApp = z.object({
  /** `CATALOGUE/NAME`. */
  id: z.string(),
  catalogue: z.string(),
  name: z.string(),
  description: z.string(),
  category: z.string().nullable(),
  tags: z.array(z.string()),
  /** The http or https address of the app's documentation. */
  documentation: z.string().nullable(),
  hasLogo: z.boolean(),
});
export type CatalogueApp = z.infer<typeof listedApp>;

export const appsQuery = z.object({ search: z.string().max(256).optional(), category: z.string().max(256).optional() });
export const refreshAppsRequest = z.strictObject({});

export const changeCatalogueRequest = z.strictObject({
  ...reasonShape,
  name: z.string().regex(/^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/, 'lower-case letters, digits and inner dashes'),
  /** The https address of the catalogue's repository. `null` removes the catalogue. */
  origin: z.string().max(4_096).nullable(),
  /** The token with which Idunn reads a private repository. */
  token: z.string().min(1).max(4_096).optional(),
});
export type ChangeCatalogueRequest = z.infer<typeof changeCatalogueRequest>;

export const appList = z.object({
  schema: z.literal('idunn.apps/v1'),
  catalogues: z.array(
    z.object({
      name: z.string(),
      origin: z.string(),
      /** A sentence that says whose templates these are. */
      credit: z.string(),
      /** The catalogue's commit that was fetched last. It is `null` until a fetch has succeeded. */
      commit: z.string().nullable(),
      fetchedAt: z.string().nullable(),
      /** Why the last fetch failed. The apps are then those of `commit`. */
      failure: z.string().nullable(),
    }),
  ),
  /** The categories of all apps, also of those that the query leaves out. */
  categories: z.array(z.string()),
  /** The best match comes first. */
  apps: z.array(listedApp),
});
export type AppList = z.infer<typeof appList>;

export const appLogoQuery = z.object({ app: z.string().min(1).max(256) });

/** A logo travels in JSON, so that no browser opens it as a document of the dashboard. An `<img>` runs no script. */
export const appLogo = z.object({ schema: z.literal('idunn.app-logo/v1'), dataUrl: z.string() });

const templateUpdate = z.object({
  /** Identifies the service's file and the new template. `updateTemplate` is refused once either has changed. */
  offer: z.string(),
  commit: z.string(),
  /** A unified diff from the service's template to the new one. */
  difference: z.string(),
  /** The service's file with that change. Each conflict is in it with Git's markers. */
  merged: z.string(),
  /** `line` is the conflict's first line in `merged`. */
  conflicts: z.array(z.object({ line: z.int(), yours: z.string(), theirs: z.string() })),
});
export type TemplateUpdate = z.infer<typeof templateUpdate>;

export const serviceTemplate = z.object({
  schema: z.literal('idunn.service-template/v1'),
  target: z.string(),
  /** `null` if the service is not from a catalogue. */
  template: z
    .object({
      app: z.string(),
      origin: z.string(),
      /** The catalogue's commit from which the stored file was made. */
      commit: z.string(),
      /** Whether the operator has changed the stored compose file. */
      isEdited: z.boolean(),
      /** False if the last fetched list of its catalogue lacks the template. */
      isListed: z.boolean(),
      /** The `ref` of the stored files, if another version is live. */
      undeployed: z.string().nullable(),
      update: templateUpdate.nullable(),
    })
    .nullable(),
});
export type ServiceTemplate = z.infer<typeof serviceTemplate>;

export const updateTemplateRequest = z.strictObject({
  ...reasonShape,
  /** That of `update`. Without an update, it is the stored files’ commit, and `text` replaces the compose file. */
  offer: z.string().max(128),
  /** The compose file with its conflicts resolved, in place of `merged`. */
  text: z.string().min(1).max(262_144).optional(),
});
export type UpdateTemplateRequest = z.infer<typeof updateTemplateRequest>;

export const templateUpdated = z.object({
  schema: z.literal('idunn.template-updated/v1'),
  target: z.string(),
  /** The `ref` for the `up` that deploys the stored files. */
  ref: z.string(),
});

export const revealLoginRequest = z.strictObject(reasonShape);

export const templateLogin = z.object({
  schema: z.literal('idunn.template-login/v1'),
  target: z.string(),
  addresses: z.array(z.string()),
  /** What the browser asks for, until the owner opens the app to everybody. */
  setup: z.exactOptional(z.object({ user: z.string(), password: z.string() })),
  /** The users and passwords that Idunn has generated for the template. */
  values: z.array(
    z.object({
      name: z.string(),
      value: z.string(),
      /** The containers' variables that get this value. */
      usedAs: z.array(z.string()),
      /** False if the names show that it is a key, or the login of a database. */
      isLogin: z.boolean(),
    }),
  ),
});
export type TemplateLogin = z.infer<typeof templateLogin>;
