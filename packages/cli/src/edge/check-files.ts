import { fileURLToPath } from 'node:url';
import type { Answer, Fault } from '@idunn/client';
import type { ImageSummary } from '@idunn/init';
import { runToEnd } from '@idunn/kernel/programs';

export interface CheckRequest {
  readonly fleet: { readonly directory: string; readonly text: string | null };
  readonly recipe: { readonly file: string; readonly text: string };
  readonly binding: { readonly file: string; readonly text: string };
}

export interface CheckAnswer {
  readonly faults: readonly (Fault & { readonly code: string })[];
  readonly start: 'embedded' | 'overlapping' | 'gated' | null;
  /** fleet.toml has no `[acme]`. */
  readonly lacksAuthority?: boolean;
}

/** Checks files with the daemon's own parsers, in a separate process, so that the CLI never imports them. */
export const checkFiles = (request: CheckRequest): Promise<CheckAnswer> => ask(request);

/** Reads an image in its registry, with the fleet's settings and this user's logins. */
export const lookUpImage = ({
  fleet: { directory, text: toml },
  image,
}: Pick<CheckRequest, 'fleet'> & { readonly image: string }): Promise<Answer<ImageSummary>> =>
  ask({ fleet: { directory, text: toml }, image });

/** Lets this machine's Docker Compose read the texts, in a sandbox that has no other file of the repository. */
export const readByCompose = (project: {
  readonly name: string;
  readonly files: readonly string[];
  readonly texts: readonly { readonly path: string; readonly text: string }[];
}): Promise<{ readonly model: string | null; readonly isInvalid: boolean }> => ask({ project });

async function ask<T>(request: object): Promise<T> {
  const program = fileURLToPath(import.meta.resolve('@idunn/daemon/check-files'));
  const { stdout } = await runToEnd(process.execPath, [...process.execArgv, program], {
    stdio: ['pipe', 'pipe', 'inherit'],
    input: JSON.stringify(request),
    limitBytes: Number.POSITIVE_INFINITY,
  });
  return JSON.parse(stdout) as T;
}
