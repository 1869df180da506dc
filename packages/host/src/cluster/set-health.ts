import { bad, good, judged, type ProbeResult, type SetFinding } from '@idunn/attendant/sets';
import {
  annotationOf,
  askThrough,
  type ClusterContext,
  containerOf,
  isKubeletProbe,
  isReady,
  type KubePod,
  obstacleOf,
  obstacleOfSet,
  type PodHealth,
  podsOf,
  probeHeaders,
  reasonOf,
  type SetHandle,
  type StartObstacle,
  setOf,
  setReportOf,
} from '@idunn/drivers/kubernetes';

/**
 * How long an obstacle may last before the candidate fails. The kubelet repeats a failed pull after 10 s. Only the
 * deployment's deadline ends a wait for room, because an autoscaler may add a node, and old pods may still be ending.
 */
const PATIENCE_MS: Readonly<Record<StartObstacle, number>> = {
  exit: 0,
  container: 15_000,
  room: Number.POSITIVE_INFINITY,
};
/** The pause between the probes of a starting set. A change of a pod ends it. */
const STARTING_MS = 500;

/** Reads the health of one set, from the kubelets and by probes through the API server. */
export class SetHealth {
  readonly #context: ClusterContext;
  readonly #handle: SetHandle;
  readonly #health: PodHealth;
  readonly #port: number;
  /** The newest probe of each pod while the set starts. */
  readonly #probed = new Map<string, ProbeResult>();
  #obstacleSinceMs = new Map<StartObstacle, number>();
  #turn = 0;

  constructor(context: ClusterContext, handle: SetHandle, health: PodHealth, port: number) {
    this.#context = context;
    this.#handle = handle;
    this.#health = health;
    this.#port = port;
  }

  /** Returns `null` if nothing can be said: the cluster is detached, or the set is missing or was replaced. */
  async look(hasPassed: boolean): Promise<SetFinding | null> {
    const { cluster } = this.#context;
    const set = cluster.isAttached ? setOf(cluster, this.#handle) : null;
    if (set?.metadata.uid !== this.#handle.identity.instance) return null;
    const pods = podsOf(cluster, this.#handle);
    const finding = await (hasPassed
      ? this.#serving(pods)
      : this.#starting(pods, Number(annotationOf(set, 'leastReady')) || 1));
    // A probe also fails if the API server has gone meanwhile, which says nothing about the pod (K4).
    return cluster.isAttached ? finding : null;
  }

  /**
   * A serving set is healthy if one pod is. Idunn runs the probe itself only if the kubelet cannot, and then asks one
   * pod at a time.
   */
  async #serving(pods: readonly KubePod[]): Promise<SetFinding> {
    const ready = pods.filter(isReady);
    if (ready.length === 0) return { ...this.#notReady(pods[0]), isVerdict: true };
    let result = good(`the kubelet’s probe passes on ${ready.length} of ${pods.length} pods`);
    if (isKubeletProbe(this.#health)) return { ...result, isVerdict: true };
    this.#turn = (this.#turn + 1) % ready.length;
    for (const pod of [...ready.slice(this.#turn), ...ready.slice(0, this.#turn)]) {
      result = await this.#probe(pod);
      if (result.good) break;
    }
    return { ...result, againMs: this.#health.intervalMs };
  }

  /** A starting set is healthy once `least` pods are ready according to their kubelets, and pass Idunn's own probe. */
  async #starting(pods: readonly KubePod[], least: number): Promise<SetFinding> {
    const keyOf = (pod: KubePod): string => `${pod.metadata.uid}/${containerOf(pod)?.restartCount}`;
    const resultOf = (pod: KubePod): ProbeResult | undefined => this.#probed.get(keyOf(pod));
    const unproven = pods.filter((pod) => containerOf(pod)?.state?.running && resultOf(pod)?.good !== true);
    // While no pod is ready, one is probed anyway to learn why. The kubelet does not say what its probe saw.
    const toProbe = [...unproven.filter(isReady), ...(pods.some(isReady) ? [] : unproven.slice(0, 1))];
    await Promise.all(toProbe.map(async (pod) => this.#probed.set(keyOf(pod), await this.#probe(pod))));

    const waiting = pods.filter((pod) => !isReady(pod) || resultOf(pod)?.good !== true);
    const passed = pods.length - waiting.length;
    if (passed >= least) {
      this.#probed.clear();
      const followUp = isKubeletProbe(this.#health)
        ? { isVerdict: true as const }
        : { againMs: this.#health.intervalMs };
      return { ...good(`the probe passes on ${passed} of ${pods.length} pods`), ...followUp };
    }

    const failure = this.#failure(pods, least);
    if (failure !== null) return { ...failure, isFinal: true };
    const probed = waiting.map(resultOf).find((result) => result?.good === false);
    return { ...(probed ?? this.#notReady(waiting.find(obstacleOf) ?? waiting[0])), againMs: STARTING_MS };
  }

  /** Why `least` pods will not become ready; `null` while they still may. */
  #failure(pods: readonly KubePod[], least: number): ProbeResult | null {
    const { cluster, options } = this.#context;
    const report = setReportOf(cluster, this.#handle);
    if (report === null) return null;
    const setObstacle = obstacleOfSet(report);
    const obstacles = [...pods.map(obstacleOf), setObstacle].filter((obstacle) => obstacle !== null);
    const nowMs = options.clock.monotonicMs();
    this.#obstacleSinceMs = new Map(
      obstacles.map((obstacle) => [obstacle, this.#obstacleSinceMs.get(obstacle) ?? nowMs]),
    );
    const isOverdue = (obstacle: StartObstacle | null): boolean =>
      obstacle !== null && nowMs - (this.#obstacleSinceMs.get(obstacle) ?? nowMs) >= PATIENCE_MS[obstacle];
    const stuck = pods.filter((pod) => isOverdue(obstacleOf(pod)));
    // If the set itself is stuck, it will get no more pods than it has.
    const possiblePods = isOverdue(setObstacle) ? pods.length : Math.max(report.wanted, least);
    return possiblePods - stuck.length < least ? this.#notReady(stuck[0]) : null;
  }

  #notReady(pod: KubePod | undefined): ProbeResult {
    if (pod !== undefined) return bad(`Pod ${pod.metadata.name}: ${reasonOf(pod)}`);
    return bad(setReportOf(this.#context.cluster, this.#handle)?.reason ?? 'its pods have not been created yet');
  }

  async #probe({ metadata: { name } }: KubePod): Promise<ProbeResult> {
    const { probe, timeoutMs } = this.#health;
    if (probe.kind !== 'http') return good('only the kubelet can run this probe');
    const { method, path } = probe;
    const call = { method, path, headers: probeHeaders(probe, this.#port) };
    const reply = await askThrough(this.#context.cluster, ['pods', `${name}:${this.#port}`], call, timeoutMs);
    const description = `Pod ${name}: ${method} ${path}`;
    if (typeof reply !== 'string') return judged(probe, `${description} answered ${reply.status}`, reply, reply.text);
    const hint = reply.includes('connection refused') ? `; the program must listen on 0.0.0.0:${this.#port}` : '';
    return bad(`${description} through the API server: ${reply}${hint}`);
  }
}
