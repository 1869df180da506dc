// Besides its own image, a service may name others: in a mount of the type `image`, and in a `pre_start` hook. Pure.
import { type ModelService, unescaped } from '../model.ts';
import type { ProjectImage } from '../ports.ts';

interface Hook {
  readonly image?: string;
}

export const preStartHooks = (service: ModelService): readonly Hook[] => (service['pre_start'] ?? []) as Hook[];

/** The key of such an image in a release's list. The other keys are services, whose names have no colon. */
export const furtherKey = (name: string): string => `image:${name}`;

export function furtherImagesOf(service: ModelService): readonly string[] {
  const mounted = (service.volumes ?? []).flatMap(({ type, source }) => (type === 'image' && source) || []);
  return [...mounted, ...preStartHooks(service).flatMap(({ image }) => image || [])].map(unescaped);
}

/** Replaces those names with the sealed ids. A release of 6cc5d56c has not sealed them, and keeps the names. */
export function withSealedFurther(service: ModelService, images: Readonly<Record<string, ProjectImage>>): ModelService {
  if (furtherImagesOf(service).length === 0) return service;
  const sealed = (name = ''): string => images[furtherKey(unescaped(name))]?.id ?? name;
  const volumes = service.volumes?.map((one) => (one.type === 'image' ? { ...one, source: sealed(one.source) } : one));
  const hooks = preStartHooks(service).map((hook) => (hook.image ? { ...hook, image: sealed(hook.image) } : hook));
  return { ...service, ...(volumes && { volumes }), ...(hooks.length > 0 && { pre_start: hooks }) };
}
