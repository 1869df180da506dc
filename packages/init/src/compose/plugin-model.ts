// Takes a project's values from `docker compose config`. That output does not say where a value came from, so Idunn's
// own reading of the same files decides which values stay private.
import type { Facts } from '../facts.ts';
import { composeReader } from './files.ts';
import { type ComposeValue, envFileOf, valueOf } from './interpolate.ts';
import { type ComposeProject, loadCompose } from './load.ts';
import type { ComposeService } from './service.ts';

type Values = ComposeService['environment'];

/** The project as `docker compose config` printed it in `model`. `loaded` is Idunn's reading of its files. */
export function withPluginModel(loaded: ComposeProject, model: string, facts: Facts): ComposeProject {
  const printed = loadCompose(['model'], (path) =>
    path === 'model' ? { path, text: model, isTracked: true } : undefined,
  );
  const secrets = privateValues(loaded, facts);

  const withPrivacy = (value: ComposeValue, known: ComposeValue | undefined): ComposeValue => {
    if (known?.text === value.text) return known;
    const isPrivate = known?.isPrivate === true || secrets.some((one) => value.text.includes(one));
    return isPrivate ? { text: value.text, shown: '${NAME}', isPrivate } : value;
  };
  const words = (all?: readonly ComposeValue[], known?: readonly ComposeValue[] | null) =>
    all?.map((word, at) => withPrivacy(word, known?.[at]));
  const values = (all: Values, known: Values = new Map()): Values =>
    new Map([...known, ...[...all].map(([name, value]) => [name, withPrivacy(value, known.get(name))] as const)]);

  const services = loaded.services.map((known): ComposeService => {
    const resolved = [...printed.services, ...printed.inactive].find(({ name }) => name === known.name) ?? known;
    return {
      // Compose prints the paths of its sandbox, so the mounts and the build's context come from Idunn's reading.
      ...known,
      ports: resolved.ports,
      restart: resolved.restart,
      dependsOn: resolved.dependsOn,
      image: resolved.image && withPrivacy(resolved.image, known.image),
      build: known.build && { ...known.build, args: values(resolved.build?.args ?? new Map(), known.build.args) },
      entrypoint: words(resolved.entrypoint, known.entrypoint),
      command: words(resolved.command, known.command),
      healthcheck: resolved.healthcheck && words(resolved.healthcheck, known.healthcheck),
      environment: values(resolved.environment, known.environment),
    };
  });
  return { ...loaded, services };
}

function privateValues({ sources }: ComposeProject, facts: Facts): readonly string[] {
  const files = sources.flatMap((path) => composeReader(facts)(path) ?? []);
  return files.flatMap((file) => {
    try {
      const all = [...envFileOf(file, new Map()).values()].map(valueOf);
      return all.flatMap(({ text, isPrivate }) => (isPrivate ? text : []));
    } catch {
      // A file that does not parse is YAML or a raw env file. Compose does not change their values.
      return [];
    }
  });
}
