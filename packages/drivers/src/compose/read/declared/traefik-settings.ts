// Reads the static settings that a project gives its own Traefik, in its command or its variables. Pure.
import { listIn } from '@idunn/config';
import type { ComposeModel, ModelService } from '../../model.ts';
import { itemsOf, textOf } from '../grants/findings.ts';
import { type Label } from './reading.ts';

export interface TraefikSettings {
  /** A container needs the label `traefik.enable=true`. */
  readonly needsEnabling: boolean;
  /** The middlewares that an entry point puts in front of each of its routers. */
  readonly entryMiddlewares: readonly { readonly entryPoint: string; readonly names: readonly string[] }[];
}

export function traefikSettings({ services }: ComposeModel): TraefikSettings {
  const settings = Object.values(services).flatMap(settingsOf);
  return {
    needsEnabling: settings.some(([key, value]) => key === 'providers.docker.exposedbydefault' && value === 'false'),
    entryMiddlewares: settings.flatMap(([key, value]) => {
      const entryPoint = /^entrypoints\.([^.]+)\.http\.middlewares/.exec(key)?.[1];
      return entryPoint === undefined ? [] : { entryPoint, names: listIn(value) };
    }),
  };
}

/** Both `--a.b=c` and the variable `TRAEFIK_A_B` give the key `a.b`. */
function settingsOf({ command, environment = {} }: ModelService): readonly Label[] {
  const flags = itemsOf(command)
    .map(textOf)
    .join(' ')
    .matchAll(/--([\w.[\]-]+)[= ](?!--)(\S+)/g);
  const variables = Object.entries(environment).flatMap(([name, value]) =>
    name.startsWith('TRAEFIK_') ? [[name.slice('TRAEFIK_'.length).replaceAll('_', '.'), value ?? '']] : [],
  );
  return [...Array.from(flags, (match) => match.slice(1)), ...variables].map(([key = '', value = '']) => [
    key.toLowerCase(),
    value.toLowerCase(),
  ]);
}
