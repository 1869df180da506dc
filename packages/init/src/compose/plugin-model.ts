// Compose prints values without their origin. Idunn's own reading of the same files tells which must stay private.
import type { Facts } from '../facts.ts';
import { composeReader } from './files.ts';
import { type ComposeValue, envFileOf, valueOf } from './interpolate.ts';
import { type ComposeProject, loadCompose } from './load.ts';
import type { ComposeService } from './service.ts';

type Values = ComposeService['environment'];

/** The project as `docker compose config` printed it in `model`. `own` is Idunn's reading of its files. */
export function withPluginModel(own: ComposeProject, model: string, facts: Facts): ComposeProject {
  const printed = loadCompose(['model'], (path) =>
    path === 'model' ? { path, text: model, isTracked: true } : undefined,
  );
  const secrets = privateValues(own, facts);
  const traced = (value: ComposeValue, known: ComposeValue | undefined): ComposeValue => {
    if (known?.text === value.text) return known;
    const isPrivate = known?.isPrivate === true || secrets.some((one) => value.text.includes(one));
    return isPrivate ? { text: value.text, shown: '${NAME}', isPrivate } : value;
  };
  const words = (all?: readonly ComposeValue[], known?: readonly ComposeValue[] | null) =>
    all?.map((word, at) => traced(word, known?.[at]));
  const values = (all: Values, known: Values = new Map()): Values =>
    new Map([...known, ...[...all].map(([name, value]) => [name, traced(value, known.get(name))] as const)]);
  const services = own.services.map((known): ComposeService => {
    const one = [...printed.services, ...printed.inactive].find(({ name }) => name === known.name) ?? known;
    return {
      // The paths that Compose prints are those of its sandbox, so the mounts and the build's context stay.
      ...known,
      ports: one.ports,
      restart: one.restart,
      dependsOn: one.dependsOn,
      image: one.image && traced(one.image, known.image),
      build: known.build && { ...known.build, args: values(one.build?.args ?? new Map(), known.build.args) },
      entrypoint: words(one.entrypoint, known.entrypoint),
      command: words(one.command, known.command),
      healthcheck: one.healthcheck && words(one.healthcheck, known.healthcheck),
      environment: values(one.environment, known.environment),
    };
  });
  return { ...own, services };
}

function privateValues({ sources }: ComposeProject, facts: Facts): readonly string[] {
  const files = sources.flatMap((path) => composeReader(facts)(path) ?? []);
  return files.flatMap((file) => {
    try {
      const all = [...envFileOf(file, new Map()).values()].map(valueOf);
      return all.flatMap(({ text, isPrivate }) => (isPrivate ? text : []));
    } catch {
      // Such a file is YAML, or a raw env file, whose values Compose does not change.
      return [];
    }
  });
}
