import type { RouteMember, ShareOrder, SharePort, Tally } from '@idunn/authority';
import { absent, type Evidence, type Outcome, ok, seen, Turns, unknown } from '@idunn/kernel';
import type { Cluster } from '../connection/cluster.ts';
import { labelOf, MAIN, ROUTER } from '../names.ts';
import type { KubePod, KubeService, KubeSet } from '../objects.ts';
import { conditionOf, isDeleted, isReady, reasonOf } from '../pods/status.ts';
import { contractIn, routeStateOf } from '../route/service.ts';
import type { ClusterContext } from '../sets/context.ts';
import { setOf } from '../sets/read.ts';
import { createSet } from '../sets/start.ts';
import { type PushRouter, RouterImage } from './image.ts';
import { RouterLinks } from './links.ts';
import { routeInPod, routerTemplate } from './pod.ts';
import { ensureSide, notYet, releaseSides, select, selectsRouters, sidesOf, throughService } from './services.ts';
import { addTallies } from './tally.ts';

const ROUTERS = 2;

/**
 * Splits the traffic of a rollout. A Service can neither split by client nor count answers, so during a share it
 * selects pods of Idunn's router. Those pods carry the incumbent's labels, so they end with the incumbent at the
 * latest. Until they get an order, they send all requests to the incumbent.
 */
export class PodShares implements SharePort {
  readonly #cluster: Cluster;
  readonly #links: RouterLinks;
  readonly #image: RouterImage;
  readonly #turns = new Turns();

  constructor(context: ClusterContext, push: PushRouter) {
    this.#cluster = context.cluster;
    this.#links = new RouterLinks(context);
    this.#image = new RouterImage(push, context.options.clock);
  }

  share(route: string, order: ShareOrder | null): Promise<Outcome<'shared'>> {
    return this.#turns.take(route, async () => {
      const service = this.#cluster.cached('services').get(route);
      if (service === undefined) return order === null ? ok('shared') : notYet(`the Service of ${route} is gone`);
      return order === null ? this.#end(route, service) : this.#split(route, service, order);
    });
  }

  async tally(route: string): Promise<Evidence<Tally>> {
    const service = this.#cluster.cached('services').get(route);
    if (service === undefined || !selectsRouters(service)) return absent;
    const tallies: Tally[] = [];
    for (const pod of this.#routers(service).filter(isReady)) {
      const tally = await this.#links.call(pod, 'tally', { route });
      if (!tally.ok) return unknown(tally.refusal.reason);
      if (tally.value === null) return unknown(`${pod.metadata.name} has no share yet`);
      tallies.push(tally.value);
    }
    return tallies.length === 0 ? unknown('no router pod is ready') : seen(tallies.reduce(addTallies));
  }

  close(): void {
    this.#links.close();
    this.#image.close();
  }

  async #split(route: string, service: KubeService, order: ShareOrder): Promise<Outcome<'shared'>> {
    const [cluster, member] = [this.#cluster, routeStateOf(service)?.members[0]];
    if (member?.incarnation === order.candidate.incarnation) return ok('shared');
    const incumbentSet =
      member && setOf(cluster, { target: labelOf(service, 'target'), activation: member.activation });
    if (!member || !incumbentSet) return notYet('the incumbent is not served');

    // Remove the routers of an earlier incumbent. They remain if a daemon died right after a publication.
    if (this.#sets(service).some((set) => labelOf(set, 'activation') !== member.activation)) {
      const ended = await this.#end(route, service);
      return ended.ok ? notYet('the old version was restarted') : ended;
    }
    const ready = this.#routers(service).filter(isReady);
    // No router is ready, so point the Service back at the app's own pods.
    if (ready.length === 0 && selectsRouters(service)) await select(cluster, service, MAIN);

    const incumbent = await ensureSide(cluster, incumbentSet, member);
    if (!incumbent.ok) return incumbent;
    const candidate = await ensureSide(cluster, incumbentSet, order.candidate);
    if (!candidate.ok) return candidate;
    const set = await this.#ensureRouters(service, incumbent.value);
    if (!set.ok) return set;
    // All routers must be ready before the Service switches to them. After that, one is enough.
    if (ready.length < (selectsRouters(service) ? 1 : ROUTERS)) {
      const why =
        conditionOf(set.value, 'ReplicaFailure')?.message ?? this.#routers(service).map(reasonOf).find(Boolean);
      return notYet(`${ready.length} of its ${ROUTERS} pods are ready${why ? `: ${why}` : ''}`);
    }

    const request = { route, order: { ...order, candidate: candidate.value } };
    const sides = [incumbent.value, candidate.value];
    const answers = await Promise.all(ready.map((pod) => this.#links.call(pod, 'share', request, sides)));
    return (
      answers.find((answer) => !answer.ok) ??
      (selectsRouters(service) ? ok('shared') : select(cluster, service, ROUTER))
    );
  }

  async #ensureRouters(service: KubeService, incumbent: RouteMember): Promise<Outcome<KubeSet>> {
    const [[existing], contract] = [this.#sets(service), contractIn(service)];
    if (existing !== undefined) return ok(existing);
    if (contract === null) return notYet(`an annotation of the Service ${service.metadata.name} was removed`);
    const image = this.#image.pushed();
    if (!image.ok) return image;
    const target = labelOf(service, 'target');
    const owner = { fleet: this.#cluster.fleet, target, activation: incumbent.activation, process: ROUTER };
    const template = routerTemplate(owner, image.value, routeInPod(target, contract, incumbent));
    return createSet(this.#cluster, 'replicasets', owner, { replicas: ROUTERS, template });
  }

  async #end(route: string, service: KubeService): Promise<Outcome<'shared'>> {
    const [cluster, sets] = [this.#cluster, this.#sets(service)];
    const selected = sets.length > 0 || selectsRouters(service) ? await select(cluster, service, MAIN) : ok(null);
    if (!selected.ok) return selected;
    const ready = this.#routers(service).filter(isReady);
    await Promise.all(ready.map((pod) => this.#redirect(route, service, pod)));
    const released = await releaseSides(cluster, labelOf(service, 'target'));
    if (!released.ok) return released;
    for (const { metadata } of sets) {
      const deleted = await cluster.api.delete('replicasets', metadata.name);
      if (!deleted.ok) return deleted;
    }
    await cluster.shows(() => this.#sets(service).length === 0);
    return ok('shared');
  }

  /** Sends a router's open connections to the route's member. If it does not answer, they end with its pod. */
  async #redirect(route: string, service: KubeService, pod: KubePod): Promise<void> {
    const [target, contract] = [labelOf(service, 'target'), contractIn(service)];
    const member = routeStateOf(service)?.members[0];
    const isPromoted = member !== undefined && member.activation !== labelOf(pod, 'activation');
    const [side] = isPromoted ? sidesOf(this.#cluster, target, member.activation) : [];
    if (!member || !side || !contract) return void (await this.#links.call(pod, 'share', { route, order: null }));
    const staged = await this.#links.call(pod, 'stage', routeInPod(target, contract, throughService(side, member)));
    if (staged.ok) await this.#links.call(pod, 'publish', staged.value);
  }

  #sets(service: KubeService): readonly KubeSet[] {
    return this.#cluster
      .cached('replicasets')
      .of(labelOf(service, 'target'), undefined, ROUTER)
      .filter((set) => !isDeleted(set));
  }

  /** The route's router pods. Pods of a deleted set are left out, even before Kubernetes marks them as deleted. */
  #routers(service: KubeService): readonly KubePod[] {
    const sets = this.#sets(service).map(({ metadata }) => metadata.uid);
    const pods = this.#cluster.pods(labelOf(service, 'target'), undefined, ROUTER);
    return pods.filter((pod) => !isDeleted(pod) && sets.includes(pod.metadata.ownerReferences?.[0]?.uid ?? ''));
  }
}
