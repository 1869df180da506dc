// The keys that a service's `build` may have, and the grants that they need.
import { resolve } from 'node:path';
import type { ComposeModel } from '../../model.ts';
import { placeOfPath } from '../../names.ts';
import {
  byRules,
  each,
  type GrantFinding,
  type GrantRule,
  harmless,
  itemsOf,
  labels,
  named,
  pathFindings,
  tableOf,
  textOf,
} from './findings.ts';

const REMOTE = /^(?:[a-z][a-z\d+.-]*:\/\/|git@|github\.com\/)/i;

const IMAGE = /^(?:docker-image:\/\/|service:)/;
/** Expressions that `buildx bake` would evaluate after Idunn's check. Newer versions of Compose build through it. */
export const TEMPLATE = /[$%]\{/;
const KEYS_WITH_PATHS = ['context', 'dockerfile', 'additional_contexts', 'cache_from', 'secrets'];

const sourceRule: GrantRule = (value, who, trackedAt) => {
  const text = textOf(value);
  if (text.startsWith('oci-layout://')) return named('build', 'reads the machine’s')(value, who, trackedAt);
  if (REMOTE.test(text)) {
    // Remove the login, because a grant is shown and stored. Remove the branch, because the grant covers all branches.
    const url = text.replace(/\/\/[^/]*@/, '//').replace(/[?#].*/, '');
    return [{ grant: `remote-context:${url}`, because: `${who} takes its sources from ${url}` }];
  }
  // Compose 2.20 leaves a path relative if nothing is there.
  if (!text.startsWith('/')) return [{ fault: `${who} needs ${text}, which the commit does not have.` }];
  if (placeOfPath(resolve('/', text)).kind !== 'beside') return pathFindings(value, who, false, trackedAt);
  return [{ fault: `${who} needs files beside the repository, and Idunn has only the commit.` }];
};

const imageOrSource: GrantRule = (value, ...rest) => (IMAGE.test(textOf(value)) ? [] : sourceRule(value, ...rest));

const optionRules = byRules(
  {
    ...harmless(
      `args dockerfile dockerfile_inline extra_hosts no_cache no_cache_filter platforms provenance pull sbom secrets
      shm_size tags target ulimits`,
    ),
    labels,
    context: sourceRule,
    additional_contexts: (value, ...rest) => each(imageOrSource)(Object.values(tableOf(value)), ...rest),
    network: (value, who) =>
      /^(?:default|none)$/.test(textOf(value))
        ? []
        : [{ grant: `build:network:${textOf(value)}`, because: `${who} runs in the network ${textOf(value)}` }],
    privileged: (_, who) => [{ grant: 'build:privileged', because: `${who} is privileged` }],
    entitlements: each(named('build', 'has the entitlement')),
    ssh: (_, who) => [{ grant: 'build:ssh', because: `${who} uses the machine’s SSH agent or keys` }],
    cache_from: each((value, who) => (isRegistryCache(textOf(value)) ? [] : [cacheNeed('from', who)])),
    cache_to: each((value, who) => (textOf(value) === 'type=inline' ? [] : [cacheNeed('to', who)])),
  },
  'build.',
);

const isRegistryCache = (text: string): boolean => /^(?:[^=,]+|type=registry,ref=[^=,"]+)$/.test(text);

const cacheNeed = (way: 'from' | 'to', who: string) => ({
  grant: `build:cache-${way}`,
  because: `${who} ${way === 'from' ? 'reads' : 'writes'} a cache outside the engine`,
});

export const build: GrantRule = (value, service, trackedAt) => {
  const who = `the build of ${service}`;
  const templated = KEYS_WITH_PATHS.find((key) => TEMPLATE.test(textOf(tableOf(value)[key])));
  if (templated !== undefined) return [{ fault: `${who} has "\${" or "%{" in its ${templated}. Remove that.` }];
  const { context, dockerfile } = tableOf(value);
  // Compose reads an absolute path from this machine even if the context is remote.
  const isLocal = dockerfile !== undefined && (textOf(dockerfile).startsWith('/') || !REMOTE.test(textOf(context)));
  const file = resolve('/', typeof context === 'string' ? context : '', String(dockerfile));
  const isInContext = file.startsWith(`${String(context)}/`) && placeOfPath(file).kind !== 'tree';
  return [...optionRules(value, who, trackedAt), ...(isLocal && !isInContext ? sourceRule(file, who, trackedAt) : [])];
};

/**
 * Refuses special characters in a build secret's target or file. `buildx bake` gets the secret as the CSV line
 * `id=TARGET,type=file,src=FILE`, so such characters could make it read another file.
 */
export const buildSecretFaults = ({ services, secrets = {} }: ComposeModel): readonly GrantFinding[] =>
  Object.values(services)
    .flatMap((service) => itemsOf(service.build?.['secrets'] ?? []).map(tableOf))
    .flatMap(({ source: name, target }) => {
      const texts = [target, secrets[textOf(name)]?.file].map(textOf);
      const forbidden = texts.map((text) => /[,"\r\n]/.exec(text) ?? TEMPLATE.exec(text)).find(Boolean)?.[0];
      if (forbidden === undefined) return [];
      return {
        fault: `The build secret ${textOf(name)} has ${JSON.stringify(forbidden)} in its file or target. Rename it.`,
      };
    });
