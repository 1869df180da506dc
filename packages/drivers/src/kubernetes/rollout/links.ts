import { Duplex } from 'node:stream';
import type { RouteMember } from '@idunn/authority';
import type { Outcome } from '@idunn/kernel';
import { ControlLink, outcomeOf } from '@idunn/kernel/helper';
import { type Answers, type Ask, type Notice, type Operation, PROTOCOL } from '@idunn/router';
import { ownNode } from '../../runtime/containers/own-node.ts';
import { firstLine, runInPod } from '../exec/stream.ts';
import type { KubePod } from '../objects.ts';
import type { ClusterContext } from '../sets/context.ts';
import { CONTROL_SOCKET } from './pod.ts';

const NAME = { name: 'router pod', unreachable: 'router-unreachable', lost: 'router-answer-lost' } as const;
const CALL_MS = 3_000;

/**
 * A script that runs in the router pod. It checks that it can reach each address in its argument, and then connects its
 * input and output to the control socket.
 */
const RELAY = `
const fail = (error) => { console.log(error.message); process.exit(1); };
const reach = (address) => new Promise((resolve) => {
  const socket = net.connect(address, () => resolve(socket.destroy())).on('error', fail);
  socket.setTimeout(${CALL_MS}, () => fail(new Error('it cannot reach the Service at ' + address.host)));
});
Promise.all(JSON.parse(process.argv[1]).map(reach)).then(() => {
  console.log('ready');
  process.stdin.pipe(net.connect('${CONTROL_SOCKET}')).on('close', () => process.exit()).pipe(process.stdout);
});`;

type Link = ControlLink<{ asks: { [O in Operation]: Ask<O> }; answers: Answers; notice: Notice }>;

/** The control connections to router pods. They go through `pods/exec`, so no other pod can give an order. */
export class RouterLinks {
  readonly #context: ClusterContext;
  readonly #links = new Map<string, { readonly link: Link; readonly reached: string }>();

  constructor(context: ClusterContext) {
    this.#context = context;
  }

  /**
   * Calls the router in a pod, after checking that the pod can reach the Services in `sides`. kube-proxy may not know
   * those Services yet, or a NetworkPolicy may block them.
   */
  async call<O extends Operation>(
    pod: KubePod,
    op: O,
    ask: Ask<O>,
    sides: readonly RouteMember[] = [],
  ): Promise<Outcome<Answers[O]>> {
    const { name } = pod.metadata;
    const reached = JSON.stringify(sides.map(({ backend }) => backend));
    const known = this.#links.get(name);
    const isFit = known !== undefined && (sides.length === 0 || known.reached === reached);
    if (!isFit) known?.link.close();
    const link = isFit ? known.link : this.#linkTo(name, reached);
    const connected = await link.connect();
    return connected.ok ? outcomeOf(await link.call(op, ask as never, CALL_MS), NAME) : connected;
  }

  close(): void {
    for (const { link } of this.#links.values()) link.close();
  }

  #linkTo(pod: string, reached: string): Link {
    const { cluster, options } = this.#context;
    const link: Link = new ControlLink({
      ...NAME,
      controlSocket: CONTROL_SOCKET,
      dial: () => this.#dial(pod, reached),
      greeting: { protocol: PROTOCOL, fleet: cluster.fleet },
      timers: options.timers,
      state: (state) => {
        if (state === 'up') this.#links.set(pod, { link, reached });
        else if (this.#links.get(pod)?.link === link) this.#links.delete(pod);
      },
      notice() {},
    });
    return link;
  }

  async #dial(pod: string, reached: string): Promise<Duplex | string> {
    const relay = await runInPod(this.#context, pod, [...ownNode().words, '-e', RELAY, reached]);
    if (typeof relay === 'string') return relay;
    const said = await firstLine(this.#context, relay);
    if (said !== 'ready') return said || `no command starts in ${pod}`;
    const socket = new Duplex({
      read() {},
      write(bytes: Buffer, _encoding, done) {
        void relay.write(bytes);
        done();
      },
    });
    relay.stdout
      .on('data', (bytes) => socket.push(bytes))
      .on('end', () => socket.destroy())
      .resume();
    return socket.on('close', () => relay.disconnect());
  }
}
