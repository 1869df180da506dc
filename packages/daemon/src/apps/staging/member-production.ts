// Both ends of the calls by which a staging reaches its production on another member of the region.
// Each is one line of JSON, and for a build then its archive. Only members can make them, so they are not in the API.
import { requestOf } from '@idunn/client';
import { PREBUILT_LIMIT_BYTES } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { packArchive, withArrivedRelease } from '@idunn/release';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import type { PushParts } from '../../access/api/push-routes.ts';
import { whoAsks } from '../../access/api/requester.ts';
import { uploadRoute } from '../../access/api/upload.ts';
import { operator, type PeerRequest, type Peers, readFrom } from '../../hosts/region/peers.ts';
import { carryCommit, keepBuild } from './carry.ts';
import { ownProduction } from './production.ts';
import type { CopyDownOrder, ProductionPort, StagedBuild, StagingCall, StagingCommand } from './work.ts';

export const PRODUCTION_PATH = '/member/v1/production';

type Bytes = AsyncIterable<Uint8Array>;

type ProductionCall =
  | { readonly kind: 'read'; readonly target: string }
  | { readonly kind: 'build'; readonly staged: StagedBuild }
  | { readonly kind: 'deploy'; readonly orders: readonly StagingCommand[]; readonly reason: string }
  | { readonly kind: 'scrub'; readonly target: string; readonly order: CopyDownOrder };

function requestFor(message: ProductionCall, archive?: Bytes): PeerRequest {
  async function* bytes(): AsyncGenerator<Uint8Array> {
    yield Buffer.from(`${JSON.stringify(message)}\n`);
    yield* archive ?? [];
  }
  return { method: 'POST', path: PRODUCTION_PATH, bytes: bytes() };
}

export function memberProduction(call: StagingCall, peers: Peers, member: string): ProductionPort {
  const { drivers, by, signal, progress } = call;
  const open = (request: PeerRequest) => peers.open(member, operator(by), { ...request, signal });
  async function ask<T>(request: PeerRequest): Promise<Outcome<T>> {
    const opened = await open(request);
    return opened.ok ? readFrom(member, request.path, opened.value) : opened;
  }
  const pushes: PushParts = {
    known: (target) => peers.call(member, 'listPushes', { by, of: target, signal }),
    async take({ target, commit }, bytes) {
      const { path } = requestOf(member, 'push', { of: target, query: { commit } });
      const pushed = await ask({ method: 'POST', path, bytes });
      return pushed.ok ? ok('kept') : pushed;
    },
  };
  return {
    read: (target) => ask(requestFor({ kind: 'read', target })),
    async receive(staged, live) {
      const { plan, release } = staged;
      progress(`Copying the build of ${plan.target} to ${member}`);
      const send = (root: string) => ask(requestFor({ kind: 'build', staged }, packArchive(root, release.artifacts)));
      const sent =
        live.promoted?.build === release.build ? ok(null) : await drivers.hosts.withFiles(plan, release, send);
      return sent.ok ? carryCommit(call, plan, live.target, pushes) : sent;
    },
    deploy: (orders, reason) => ask(requestFor({ kind: 'deploy', orders, reason })),
    async scrubbed(target, order) {
      progress(`Backing up ${target} on ${member}, and scrubbing the copy there`);
      const opened = await open(requestFor({ kind: 'scrub', target, order }));
      return !opened.ok || opened.value.statusCode === 200 ? opened : readFrom(member, PRODUCTION_PATH, opened.value);
    },
  };
}

/** Registers the route on production's side. The gate lets in only a member that acts for the operator. */
export function serveProduction(gate: FastifyInstance, parts: ApiParts): void {
  const { drafting } = parts;
  if (drafting === undefined) return;
  uploadRoute(gate, { path: PRODUCTION_PATH, limitBytes: PREBUILT_LIMIT_BYTES }, async ({ request, bytes, signal }) => {
    const call = { ...drafting, parts, by: await whoAsks(parts, request), signal, progress: (): void => {} };
    const { line, rest } = await firstLine(bytes);
    return answer(call, JSON.parse(line), rest);
  });
}

async function answer(call: StagingCall, message: ProductionCall, archive: Bytes): Promise<Outcome<unknown>> {
  const [production, { directories, machine, authority }] = [ownProduction(call), call.context];
  switch (message.kind) {
    case 'read':
      return production.read(message.target);
    case 'build': {
      const arrival = {
        ...message.staged,
        archive,
        cache: directories.cache,
        ids: machine.ids,
        key: authority.signingKey,
      };
      const kept = await withArrivedRelease(arrival, (root) => keepBuild(call, message.staged, root));
      return kept.ok ? ok({}) : kept;
    }
    case 'deploy':
      return production.deploy(message.orders, message.reason);
    case 'scrub':
      return production.scrubbed(message.target, message.order);
    default:
      return refused(refusal('member-too-old', 'The machine of production runs an older Idunn.'));
  }
}

async function firstLine(bytes: AsyncIterable<Buffer>): Promise<{ readonly line: string; readonly rest: Bytes }> {
  const [chunks, head] = [bytes[Symbol.asyncIterator](), [] as Buffer[]];
  while (head.at(-1)?.includes('\n') !== true) {
    const next = await chunks.next();
    if (next.done) throw new Error('the call ended within its first line');
    head.push(next.value);
  }
  const read = Buffer.concat(head);
  const end = read.indexOf('\n');
  async function* rest(): AsyncGenerator<Buffer> {
    yield read.subarray(end + 1);
    yield* { [Symbol.asyncIterator]: () => chunks };
  }
  return { line: read.toString('utf8', 0, end), rest: rest() };
}
