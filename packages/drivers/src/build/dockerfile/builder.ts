// Decides which builder makes a service's image.

import type { DockerfileGrant } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { BuildContext } from './context.ts';
import type { Built } from './engine-build.ts';

export type Builder = 'buildkit' | 'classic' | 'podman';

/** A build that the binding's grants allow, and whose base images are already in the container engine. */
export interface BuildOrder extends BuildContext {
  readonly target: string;
  /** The name that BuildKit gives the image. */
  readonly name: string;
  readonly dockerfile: string;
  readonly args: Readonly<Record<string, string>>;
  /** The values of the secret mounts, by id. */
  readonly secrets: ReadonlyMap<string, string>;
  /** Docker's name for the network of the commands, unless the binding lists hosts. */
  readonly network: 'none' | 'host' | 'default';
}

/**
 * Builds an order with the builder that Compose projects use. Resolves to `null`, without any effect, if that builder
 * cannot take the order.
 */
export type SharedBuilder = (
  socket: string,
  order: BuildOrder,
  signal: AbortSignal,
  output: { readonly write: (text: string) => void; readonly redact: (text: string) => string },
) => Promise<Outcome<Built> | null>;

type Granted = Pick<DockerfileGrant, 'network' | 'limits'>;

/** What the binding asks for and BuildKit cannot enforce, or `null`. */
export function beyondBuildKit({ network, limits }: Granted): string | null {
  if (limits.memoryBytes !== null || limits.cpuMillis !== null) return 'a limit of memory or CPU';
  if (network === null || network === 'host') return null;
  return network.preview ? 'the network of a preview' : 'a list of hosts';
}

interface BuilderFacts {
  readonly isPodman: boolean;
  readonly isPreview: boolean;
}

/** A preview avoids BuildKit, whose cache would outlive it. */
export function preferredBuilder(grant: Granted, { isPodman, isPreview }: BuilderFacts): Builder {
  if (isPodman) return 'podman';
  return isPreview || beyondBuildKit(grant) !== null ? 'classic' : 'buildkit';
}

/**
 * Chooses the builder for a rewritten Dockerfile. If a flag needs BuildKit, and BuildKit cannot enforce the binding's
 * limits or network, the build is refused (I11).
 */
export function builderFor(dockerfile: string, preferred: Builder, grant: Granted): Outcome<Builder> {
  const flag = /^\w+(?: --\S+)*? (--(?:mount|network|chmod|parents|exclude|checksum))/m.exec(dockerfile)?.[1];
  if (preferred !== 'classic' || flag === undefined) return ok(preferred);
  const unenforceable = beyondBuildKit(grant);
  if (unenforceable === null) return ok('buildkit');
  const reason = `The Dockerfile’s ${flag} needs BuildKit, which cannot enforce ${unenforceable}.`;
  return refused(refusal('limit-not-enforceable', reason, { remedy: wayToBuildKit(grant) }));
}

export const wayToBuildKit = ({ network }: Granted): string =>
  network !== 'host' && network?.preview
    ? 'For previews, use Podman, or a Dockerfile that Docker’s classic builder accepts.'
    : 'For BuildKit, remove the limits under [runner.dockerfile] in the binding, and write network = "host" there.';

/**
 * The build's network mode. Under `userns-remap` no container can join the machine's network, so the build gets the
 * bridge, as in `docker build`.
 */
export function networkOf({ network }: Granted, isRemapped: boolean): BuildOrder['network'] {
  if (network !== 'host') return 'none';
  return isRemapped ? 'default' : 'host';
}
