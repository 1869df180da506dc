import { z } from 'zod';

const anySecret = {
  name: z.string(),
  /** The environment variables that get its value. */
  variables: z.exactOptional(z.array(z.string())),
  /** The text before and after the value, for variables that contain more than the secret, such as a URL. */
  around: z.exactOptional(z.record(z.string(), z.object({ before: z.string(), after: z.string() }))),
  /** In a region, the service whose bundle carries this file or command secret to the other members. */
  carriedFor: z.exactOptional(z.string()),
};

export const fileSecret = z.object({ ...anySecret, file: z.string() });

export const storedSecret = z.object({
  ...anySecret,
  /** The target that `idunn secret set` stored the secret for. */
  storedFor: z.string(),
  /** The secret's name at that target, if that target is a provider. */
  storedAs: z.exactOptional(z.string()),
  /** For the login of a server: the text of its URL before and after the stored password. */
  within: z.exactOptional(z.object({ before: z.string(), after: z.string() })),
});

export const secret = z.union([
  fileSecret,
  storedSecret,
  z.object({
    ...anySecret,
    command: z.array(z.string()),
    environment: z.record(z.string(), z.string()),
    /** The secrets that the command itself needs, such as the token of a vault. */
    secrets: z.array(z.union([fileSecret, storedSecret])),
    timeoutMs: z.number(),
  }),
]);
