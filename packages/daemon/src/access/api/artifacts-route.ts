import type { ArtifactUploaded } from '@idunn/client';
import { PREBUILT_LIMIT_BYTES } from '@idunn/config';
import { ok, refusal, refused } from '@idunn/kernel';
import { routeOf } from '@idunn/schemas/calls';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from './deps.ts';
import { type KnowsTarget } from './serve.ts';
import { uploadRoute } from './upload.ts';

/** The most concurrent uploads for one target. Each may take `max_bytes` of the disk. */
const UPLOADS_AT_ONCE = 4;

/** `POST /v1/targets/:target/artifacts?bytes=N`: keeps a prebuilt artifact for an `up` that names its digest. */
export function artifactsRoute(server: FastifyInstance, parts: Pick<ApiParts, 'keepUpload'>, knows: KnowsTarget): void {
  const activeUploads = new Set<{ readonly target: string }>();
  const route = { ...routeOf('uploadArtifact'), limitBytes: PREBUILT_LIMIT_BYTES };
  uploadRoute<ArtifactUploaded>(server, route, async ({ request, bytes }) => {
    const { target = '' } = request.params;
    const known = await knows(target);
    if (!known.ok) return known;
    if ([...activeUploads].filter((upload) => upload.target === target).length >= UPLOADS_AT_ONCE) {
      const remedy = 'Repeat the command when one of them has ended.';
      return refused(refusal('queue-full', `${UPLOADS_AT_ONCE} uploads for ${target} are under way.`, { remedy }));
    }

    const thisUpload = { target };
    activeUploads.add(thisUpload);
    try {
      const stored = await parts.keepUpload(target, bytes, Number(request.query['bytes'] ?? 0));
      return stored.ok ? ok({ schema: 'idunn.uploaded-artifact/v1', target, ...stored.value }) : stored;
    } finally {
      activeUploads.delete(thisUpload);
    }
  });
}
