// Gives Redis and Valkey a volume if their image declares none. Pure.
import { SERVERS } from '@idunn/kernel';
import type { ModelMount } from '../model.ts';
import type { ProjectImage } from '../ports.ts';

/** Marks a mount that neither the compose file nor the image asks for. Compose ignores a key that begins with `x-`. */
export const IMPLICIT = 'x-idunn-implicit';

export const isImplicit = (mount: ModelMount): boolean => mount[IMPLICIT] === true;

const IMAGE =
  /(?:^|\/)(?:(bitnami(?:legacy|secure)?)\/)?(redis|valkey)(?:-stack|-stack-server|-bundle)?(?:[:@][^/]*)?$/;

/** Where an image of Redis or Valkey keeps its data. `null` for other images, and for one that has a `VOLUME`. */
export function undeclaredDataPath({ name, volumes }: Pick<ProjectImage, 'name' | 'volumes'>): string | null {
  const [, bitnami, product] = IMAGE.exec(name ?? '') ?? [];
  if (product === undefined || volumes.length > 0) return null;
  return bitnami === undefined ? SERVERS.redis.dataPath : `/bitnami/${product}/data`;
}
