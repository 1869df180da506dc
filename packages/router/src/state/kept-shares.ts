import { type Outcome, ok, refused } from '@idunn/kernel';
import { z } from 'zod';
import { LIMITS } from '../limits.ts';
import { shareSchema } from '../model/schema.ts';
import type { RouterOptions } from '../options.ts';
import type { LiveRoute } from '../proxy/route.ts';
import { faultOf } from './persister.ts';
import { SideFile } from './side-file.ts';

const SCHEMA = 'idunn.router-shares/v1';

const storedSchema = z.strictObject({
  schema: z.literal(SCHEMA),
  /** A candidate's address means nothing after a reboot. */
  bootId: z.string(),
  shares: z
    .array(z.strictObject({ route: z.string(), order: shareSchema, beside: z.array(z.string()).readonly() }))
    .max(LIMITS.routes),
});
type Stored = z.infer<typeof storedSchema>;

/** Carries the shares that need no renewal over a restart of the router. A router without one writes no file. */
export class KeptShares {
  readonly file: SideFile<Stored>;
  readonly #routes: ReadonlyMap<string, LiveRoute>;
  readonly #options: RouterOptions;
  /** What the file has, or is about to get. The daemon repeats its order twice a second, which must cost no write. */
  #saved = JSON.stringify(null);

  constructor(routes: ReadonlyMap<string, LiveRoute>, options: RouterOptions) {
    this.#routes = routes;
    this.#options = options;
    this.file = new SideFile(`${options.stateFile}.shares`, storedSchema, () => this.#render());
  }

  /** Call this before any route listens. An unreadable file costs only the shares, which the daemon orders again. */
  async restore(): Promise<void> {
    const { clock, log } = this.#options;
    const read = await this.file.read();
    if (!read.ok) return log.write(read.refusal.code, { reason: read.refusal.reason });
    for (const { route: name, order, beside } of read.value?.bootId === clock.bootId ? read.value.shares : []) {
      const route = this.#routes.get(name);
      if (route?.home !== 'here') continue;
      if (route.served?.members.some(({ incarnation }) => beside.includes(incarnation))) route.share.set(order);
    }
    this.#saved = JSON.stringify(read.value);
    void this.save();
  }

  /** Resolves once the file has the routes' present shares. */
  async save(): Promise<Outcome<'shared'>> {
    const text = JSON.stringify(this.#render());
    const written = text === this.#saved ? this.file.settled() : this.file.write();
    this.#saved = text;
    const fault = faultOf(await written);
    return fault === null ? ok('shared') : refused(fault);
  }

  #render(): Stored | null {
    const shares = [...this.#routes.values()].flatMap(({ name, share: { kept } }) =>
      kept === null ? [] : { route: name, ...kept },
    );
    return shares.length === 0 ? null : { schema: SCHEMA, bootId: this.#options.clock.bootId, shares };
  }
}
