import { z } from 'zod';
import { checkpointShape } from './change-fields.ts';
import { expectShape, reasonShape } from './command.ts';

const name = z
  .string()
  .regex(/^[A-Za-z_]\w{0,127}$/, 'a name has up to 128 letters, digits and underscores, and no digit first')
  .refine((text) => !text.startsWith('IDUNN_'), 'names that begin with IDUNN_ belong to Idunn');

const value = z
  .string()
  .max(32_768, 'a value has at most 32,768 characters')
  .refine((text) => text.isWellFormed() && !text.includes('\0'), 'a value is Unicode text without a NUL character');

export const literalVariable = z.strictObject({ name, value, secret: z.boolean() });

export const changeVariablesRequest = z
  .strictObject({
    ...reasonShape,
    /** A `value` of `null` removes the variable. */
    variables: z
      .array(z.strictObject({ name, value: value.nullable() }))
      .max(256)
      .refine((all) => new Set(all.map((one) => one.name)).size === all.length, 'a name is given twice'),
    /** The text of a .env file, in place of `variables`. The response's `notes` name what was left out. */
    envText: z.string().max(262_144).optional(),
    /**
     * An alternative to `variables`. Each of `names` gets the value that it had in a retained release, or is removed if
     * that release lacked it.
     */
    from: z.strictObject({ release: z.string().min(4).max(256), names: z.array(name).min(1).max(256) }).optional(),
    /**
     * An alternative to `variables`. Each of these secret variables gets its previous value again. A repeat may undo
     * that, so send an empty list to get only a fresh `ref` and `expect`.
     */
    previous: z.array(name).max(256).optional(),
    /** An alternative to `variables`. Each key gets the value of the shared variable that it names, also later ones. */
    shared: z.record(name, name).optional(),
    /** Stores the values as secrets. Without this flag, only those that look secret or are secrets already. */
    secret: z.boolean().optional(),
    /** The names to which `secret` does not apply. */
    plain: z.array(z.string()).max(256).optional(),
    /** The names whose values stay readable, although they look secret. */
    public: z.array(z.string()).max(256).optional(),
    /** Also changes a variable whose value contains a placeholder, or comes from a shared one. */
    force: z.boolean().optional(),
    /** The caller will deploy the response's `ref`. The request is then refused while another command is running. */
    deploys: z.boolean().optional(),
  })
  .refine(
    ({ variables, envText, from, previous, shared }) =>
      [variables[0], envText, from, previous, shared].filter((one) => one !== undefined).length === 1,
    'give one of variables, envText, from, previous and shared',
  );
export type ChangeVariablesRequest = z.infer<typeof changeVariablesRequest>;

/**
 * A variable's setting. Depending on `kind`, `value` is plain text, text with placeholders in braces, or a secret's
 * name.
 */
const setting = z.object({ kind: z.enum(['text', 'slots', 'secret']), value: z.string() });
export type VariableSetting = z.infer<typeof setting>;

const previousShape = {
  /** Idunn still has the secret's previous value, and can go back to it. */
  hasPrevious: z.literal(true).optional(),
};

export const variableList = z.object({
  schema: z.literal('idunn.variables/v1'),
  target: z.string(),
  variables: z.array(
    z.object({
      name: z.string(),
      /** The current setting in the binding. `null` if only the running release has the variable. */
      setting: setting.nullable(),
      /**
       * `deployed`: the release that serves has this setting. `pending`: the next deployment changes it.
       * `not-asked`: the recipe does not ask for it.
       */
      state: z.enum(['deployed', 'pending', 'not-asked']),
      ...previousShape,
      /** The shared variable from which it gets its value. */
      shared: z.string().optional(),
      /** Why the caller may not change this variable. Set only for a dashboard session. */
      locked: z.string().optional(),
    }),
  ),
  /** For a session of the page: the stored secrets, and those that lack a value. */
  secrets: z
    .array(
      z.object({
        name: z.string(),
        state: z.enum(['stored', 'pending', 'missing', 'unused']),
        ...previousShape,
        locked: z.string().optional(),
      }),
    )
    .optional(),
});
export type VariableList = z.infer<typeof variableList>;

export const variableChanges = z.object({
  schema: z.literal('idunn.variable-changes/v1'),
  target: z.string(),
  /** The binding's path on the daemon's machine. */
  file: z.string(),
  /** For a service of a region whose binding was edited: the only machine that has the edit until it is deployed. */
  editedOn: z.string().optional(),
  changes: z.array(
    z.object({
      name: z.string(),
      change: z.enum(['created', 'changed', 'unchanged', 'removed']),
      before: setting.nullable(),
      after: setting.nullable(),
      ...previousShape,
    }),
  ),
  notes: z.array(z.string()).optional(),
  /**
   * Set if the change reaches no container of a Compose project. With `overridden`, a container has such a variable,
   * and keeps its value. `notes` says what to do.
   */
  noEffect: z.enum(['unused', 'overridden']).optional(),
  /** The `ref` for an `up` that redeploys what is serving now. `null` if nothing is serving. */
  ref: z.string().nullable(),
  /** With `deploys`: the preconditions of that `up`, which hold while no other command has been accepted. */
  ...expectShape,
  ...checkpointShape,
});
export type VariableChanges = z.infer<typeof variableChanges>;

export const allowRootRequest = z.strictObject(reasonShape);

export const rootAllowed = z.object({
  schema: z.literal('idunn.root-allowed/v1'),
  target: z.string(),
  file: z.string(),
  /** A Compose project got the grant `root`. */
  isProject: z.literal(true).optional(),
});
export type RootAllowed = z.infer<typeof rootAllowed>;
