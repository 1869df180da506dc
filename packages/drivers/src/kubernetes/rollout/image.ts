import { join } from 'node:path';
import { type Clock, messageOf, type Outcome } from '@idunn/kernel';
import { ownBundles } from '@idunn/kernel/helper';
import type { LayerFile } from '../../build/registry/layer.ts';
import { INSIDE, ownNode } from '../../runtime/containers/own-node.ts';
import type { PodImage } from '../pods/template.ts';
import { notYet } from './services.ts';

export type PushRouter = (files: readonly LayerFile[], signal: AbortSignal) => Promise<Outcome<PodImage>>;

/** How long the result of a push is reused. It expires because a registry may delete an image that nothing runs. */
const KEPT_MS = { pushed: 600_000, failed: 15_000 } as const;
export const ROUTER_IN_IMAGE = `${INSIDE}/router.mjs`;

/** The whole image of a router pod. It comes from this installation, so nothing is downloaded. */
async function routerFiles(): Promise<readonly LayerFile[]> {
  const router = join(await ownBundles(), 'node_modules/@idunn/router/dist/main.js');
  const node = ownNode().mounts.map(({ source, destination }) => ({
    path: destination,
    from: source,
    executable: true,
  }));
  return [...node, { path: ROUTER_IN_IMAGE, from: router }];
}

/** Pushes the router's image in the background, because a waiting rollout must still hear its operator. */
export class RouterImage {
  readonly #push: PushRouter;
  readonly #clock: Clock;
  readonly #closed = new AbortController();
  #last: { readonly image: Outcome<PodImage>; readonly untilMs: number } | null = null;

  constructor(push: PushRouter, clock: Clock) {
    this.#push = push;
    this.#clock = clock;
  }

  pushed(): Outcome<PodImage> {
    if (this.#last !== null && this.#clock.monotonicMs() < this.#last.untilMs) return this.#last.image;
    this.#last = { image: notYet('its image is being pushed'), untilMs: Number.POSITIVE_INFINITY };
    void this.#renew();
    return this.#last.image;
  }

  close(): void {
    this.#closed.abort();
  }

  async #renew(): Promise<void> {
    const image = await routerFiles()
      .then((files) => this.#push(files, this.#closed.signal))
      .catch((fault: unknown) => notYet(`its image cannot be made: ${messageOf(fault)}`));
    this.#last = { image, untilMs: this.#clock.monotonicMs() + (image.ok ? KEPT_MS.pushed : KEPT_MS.failed) };
  }
}
