// The variables and Git credentials that several services share. No answer has a secret value (F30).
import { z } from 'zod';
import { reasonShape } from './command.ts';
import { refusal } from './common.ts';
import { changeVariablesRequest, literalVariable } from './variables.ts';

export const changeSharedVariablesRequest = z.strictObject({
  ...reasonShape,
  /** A `value` of `null` removes the variable. */
  variables: changeVariablesRequest.shape.variables,
  /** Each of these secret variables gets the previous value that one of its services still has. */
  previous: z.array(literalVariable.shape.name).max(256).optional(),
  /** Stores the values as secrets. Without this flag, only those that look secret or are secrets already. */
  secret: z.boolean().optional(),
  /** The names whose values stay readable, although they look secret. */
  public: changeVariablesRequest.shape.public,
  /** Also deletes the previous values that the services have, because they have leaked. */
  rotate: z.boolean().optional(),
});
export type ChangeSharedVariablesRequest = z.infer<typeof changeSharedVariablesRequest>;

export const sharedVariables = z.object({
  schema: z.literal('idunn.shared-variables/v1'),
  variables: z.array(
    z.object({
      name: z.string(),
      /** `null` for a secret. */
      value: z.string().nullable(),
      /** Set in the answer to a change. */
      change: z.exactOptional(z.enum(['created', 'changed', 'unchanged', 'removed'])),
      services: z.array(
        z.object({
          target: z.string(),
          /** The name under which the service gets the value. */
          variable: z.string(),
          /**
           * `pending`: the service's next deployment applies the value. `differs`: it has saved another value.
           * `elsewhere`: it runs on another machine of the region, which has its own shared variables.
           */
          state: z.enum(['deployed', 'pending', 'differs', 'elsewhere']),
          /** Why the change could not be saved for this service. */
          refusal: z.exactOptional(refusal),
        }),
      ),
    }),
  ),
  /** The services whose bindings have faults. Idunn cannot tell which variables they use, and changes none. */
  unreadable: z.array(z.string()),
});
export type SharedVariables = z.infer<typeof sharedVariables>;

/** `scope` is a host, or an owner or a group on it, such as `github.com/acme`. */
const scoped = { ...reasonShape, scope: z.string().max(1_024) };
const kind = z.enum(['token', 'key']);

export const setGitTokenRequest = z.strictObject({
  ...scoped,
  token: z
    .string()
    .trim()
    .regex(/^\P{Cc}{1,8192}$/u, 'one line of text'),
  /** The user name for services that get the token from now on. */
  user: z.exactOptional(z.string().regex(/^[^\p{Cc}:]{1,200}$/u, 'a user name without a colon')),
});
export type SetGitTokenRequest = z.infer<typeof setGitTokenRequest>;

export const makeGitKeyRequest = z.strictObject({ ...scoped, replace: z.boolean().optional() });
export type MakeGitKeyRequest = z.infer<typeof makeGitKeyRequest>;

/** Without `kind`, both the token and the key are removed. */
export const removeGitCredentialRequest = z.strictObject({ ...scoped, kind: kind.optional() });
export type RemoveGitCredentialRequest = z.infer<typeof removeGitCredentialRequest>;

export const gitCredentials = z.object({
  schema: z.literal('idunn.git-credentials/v1'),
  credentials: z.array(
    z.object({
      scope: z.string(),
      kind,
      user: z.exactOptional(z.string()),
      publicKey: z.exactOptional(z.string()),
      services: z.array(z.string()),
    }),
  ),
});
export type GitCredentials = z.infer<typeof gitCredentials>;
