import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { faultOf } from '../state/persister.ts';
import { SideFile } from '../state/side-file.ts';
import { privateAddress } from './address.ts';
import type { RegionContext, RouterRegion } from './region.ts';
import { REGION_SCHEMA, type RegionState, type RouterIdentity, regionStateSchema } from './schema.ts';

/** The router's membership in a region. A router outside any region never loads `region.ts`, or TLS through it. */
export class Membership {
  region: RouterRegion | null = null;
  /** `STATE.region`: the router's key, peers and table. */
  readonly file: SideFile<RegionState>;
  readonly #context: RegionContext;

  constructor(stateFile: string, context: RegionContext) {
    this.#context = context;
    this.file = new SideFile(`${stateFile}.region`, regionStateSchema, () => this.region?.state ?? null);
  }

  /** Loads the table and its certificates. Nothing listens yet. */
  async restore(): Promise<Outcome<'restored'>> {
    const read = await this.file.read();
    // Without its table, the router would serve a home that has been replaced.
    if (!read.ok) return refused({ ...read.refusal, reason: `The router does not start: ${read.refusal.reason}` });
    if (read.value === null) return ok('restored');
    await this.#enter(read.value);
    const contracts = read.value.entries.flatMap(({ contract }) => contract ?? []);
    await Promise.all(contracts.map((contract) => this.#context.places.certificates.resume(contract)));
    return ok('restored');
  }

  async join(identity: RouterIdentity): Promise<Outcome<'joined'>> {
    const address = privateAddress(identity.address);
    if (!address.ok) return address;
    if (this.region === null) {
      await this.#enter({ schema: REGION_SCHEMA, identity, peers: [], entries: [] });
      void this.file.write();
    }
    return this.change((region) => region.join(identity));
  }

  async leave(): Promise<Outcome<'left'>> {
    this.region?.leave();
    this.region = null;
    const fault = faultOf(await this.file.write());
    return fault === null ? ok('left') : refused(fault);
  }

  async read<T>(act: (region: RouterRegion) => Outcome<T> | Promise<Outcome<T>>): Promise<Outcome<T>> {
    if (this.region === null) return refused(refusal('router-without-region', 'The router is in no region.'));
    return await act(this.region);
  }

  /** A change takes effect at once, and this returns once it is on disk. */
  async change<T>(act: (region: RouterRegion) => Outcome<T> | Promise<Outcome<T>>): Promise<Outcome<T>> {
    const outcome = await this.read(act);
    const fault = faultOf(await this.file.settled());
    return fault === null ? outcome : refused(fault);
  }

  async #enter(state: RegionState): Promise<void> {
    const { RouterRegion } = await import('./region.ts');
    this.region ??= new RouterRegion(this.#context, state, () => void this.file.write());
  }
}
