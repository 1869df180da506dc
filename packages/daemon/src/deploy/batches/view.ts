import type { BatchesApi } from '@idunn/authority';
import type { BatchAnswer, DeepReadonly } from '@idunn/client';

const iso = (atMs: number): string => new Date(atMs).toISOString();

export async function batchView(batches: BatchesApi, id: string): Promise<DeepReadonly<BatchAnswer> | null> {
  const read = await batches.read(id);
  if (read === null) return null;
  const { operation, title, actor, reason, parallel, at, schedule, begunAt, cancelled, endedAt, reused } = read.batch;
  return {
    schema: 'idunn.batch-view/v1',
    id,
    version: read.version,
    operationId: operation,
    title,
    actor,
    ...(reason !== undefined && { reason }),
    state: endedAt !== undefined ? 'ended' : schedule !== undefined && begunAt === undefined ? 'scheduled' : 'running',
    parallel,
    acceptedAt: iso(at.wallMs),
    ...(schedule && {
      schedule: {
        dueAt: iso(schedule.dueMs),
        timeZone: schedule.timeZone,
        latestAt: iso(schedule.dueMs + schedule.latenessMs),
      },
    }),
    ...(cancelled && { cancelledBy: cancelled.actor }),
    durationMs: endedAt === undefined ? null : Math.max(0, endedAt.wallMs - (begunAt ?? endedAt).wallMs),
    targets: read.batch.entries.map(({ target, request, after, neededBy, begun, end }) => ({
      target,
      after,
      neededBy,
      kind: request.kind,
      ref: request.kind === 'up' ? request.ref : null,
      state: end !== undefined ? 'ended' : begun ? 'running' : 'waiting',
      ...(end ?? { transaction: read.running.get(target) ?? null, outcome: null, refusal: null }),
    })),
    reused,
  };
}

/** The unfinished batches for `status`. The field is omitted if there are none. */
export async function openBatches(batches: BatchesApi): Promise<{ batches?: readonly DeepReadonly<BatchAnswer>[] }> {
  const views = await Promise.all(batches.open().map((id) => batchView(batches, id)));
  return views.length === 0 ? {} : { batches: views.filter((view) => view !== null) };
}
