// Compiles how a service is launched: its program, arguments, variables and endpoint.

import { givenVariables } from '../binding/environment.ts';
import type { Binding } from '../binding/schema.ts';
import { partsOf, type TemplatePart } from '../document/slots.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { LaunchContract, LaunchPart, LaunchProgram, LaunchValue } from '../model/plan.ts';
import { hasSocket, IMAGE_ARTIFACT, type Recipe } from '../recipe/schema.ts';
import { isWasmtime, PRECOMPILED } from './component.ts';
import type { HostFacts } from './host-facts.ts';
import { compileIdentity } from './identity.ts';
import { compileSecrets, registryLogin, withoutSecrets } from './secrets.ts';
import { carriesLogin } from './server-store.ts';
import { compileWritable } from './writable.ts';

/** The artifact that a sealed interpreter is installed as. */
export const INTERPRETER_ARTIFACT = 'interpreter';

/**
 * Compiles a value from the recipe or binding for the plan. Operator placeholders are replaced with the operator's
 * literal text at this point.
 */
export function launchValue(word: TemplatePart, binding: Binding): LaunchValue {
  const parts = partsOf(word).map((part): LaunchPart => {
    if (typeof part === 'string') return { literal: part };
    const [kind, name = ''] = part.slot.split(':');
    return kind === 'operator' ? { literal: granted(binding.operator_slot, name) } : part;
  });
  if (parts.every((part) => 'literal' in part)) return { literal: parts.map(({ literal }) => literal).join('') };
  const [first] = parts;
  return first !== undefined && parts.length === 1 ? first : { parts };
}

/** The launch contract of an admitted recipe. */
export function compileLaunch(fleet: Fleet, recipe: Recipe, binding: Binding, host: HostFacts): LaunchContract {
  const { service } = recipe;
  if (service === undefined) throw new TypeError('an unchecked recipe');

  const command = (asked: AskedProgram & Pick<typeof service, 'becomes' | 'args'>) => {
    const { becomes } = asked;
    const turned = becomes === undefined ? null : { ...becomes, artifact: becomes.artifact ?? asked.artifact };
    return {
      program: compileProgram(asked, recipe, binding, host),
      ...(turned === null ? {} : { becomes: compileProgram(turned, recipe, binding, host) }),
      args: asked.args.map((word) => launchValue(word, binding)),
    };
  };

  const jobs = (recipe.job ?? []).map((job) => ({
    id: job.id,
    ...command({ ...job, artifact: job.artifact ?? service.artifact }),
    schedule: { cron: job.schedule, timeZone: job.time_zone },
    overlap: job.overlap,
    timeoutMs: job.timeout_ms,
  }));
  const companions = (recipe.process ?? []).map((companion) => ({
    name: companion.id,
    ...command({ ...companion, artifact: companion.artifact ?? service.artifact }),
    settleMs: companion.settle_ms,
    rehearsed: companion.rehearse,
    onExit: binding.process?.[companion.id]?.on_exit ?? 'restart-process',
  }));
  const compiled = allowedCompiled(recipe, binding).map(({ artifact, path = '', argv, timeout_ms: timeoutMs }) => ({
    artifact,
    path,
    args: argv.slice(1),
    timeoutMs,
  }));

  const { required_environment: variables, secrets, protocol } = service;
  const request = { variables, secrets, protocol, hasSocket: hasSocket(service) };
  return {
    ...command(service),
    ...(service.image === undefined ? {} : { program: imageProgram(service.image, service.entrypoint, binding) }),
    ...(service.cwd === undefined ? {} : { cwd: { artifact: service.artifact, path: service.cwd } }),
    ...compileWritable(recipe),
    ...compileBoundLaunch(fleet, request, binding, host),
    ...(companions.length === 0 ? {} : { companions }),
    ...(jobs.length === 0 ? {} : { jobs }),
    ...(compiled.length === 0 ? {} : { compiled }),
  };
}

/** What a service asks of the binding for its launch. */
interface LaunchRequest {
  readonly variables: readonly string[];
  /** The secrets that it gets as files. */
  readonly secrets: readonly string[];
  readonly protocol: AskedService['protocol'];
  readonly hasSocket?: boolean;
}

/** The part of a launch that the binding provides: variables, secrets, endpoint, limits and user. */
export function compileBoundLaunch(
  fleet: Fleet,
  request: LaunchRequest,
  binding: Binding,
  host: HostFacts,
): Pick<LaunchContract, 'environment' | 'secrets' | 'endpoint' | 'limits' | 'identity' | 'singleProcess'> {
  const { from_port: fromPort = fleet.ports.from, to_port: toPort = fleet.ports.to } = binding.endpoint ?? {};
  const { limits } = binding;
  const identity = compileIdentity(binding, host);
  const variables = Object.fromEntries(
    givenVariables(request.variables, binding)
      .map((name) => [name, granted(binding.environment, name)] as const)
      .filter(([, value]) => !carriesLogin(value)),
  );

  return {
    environment: Object.fromEntries(
      Object.entries(withoutSecrets<TemplatePart | { text: string }>(variables)).map(([name, word]) => [
        name,
        typeof word === 'object' && 'text' in word ? { literal: word.text } : launchValue(word, binding),
      ]),
    ),
    secrets: compileSecrets(binding, variables, request.secrets),
    endpoint:
      request.protocol === undefined
        ? null
        : {
            protocol: request.protocol === 'tcp' ? 'tcp' : 'http',
            host: binding.endpoint?.host ?? '127.0.0.1',
            fromPort,
            toPort,
            ...(request.hasSocket ? { socket: true } : {}),
          },
    limits: {
      memoryBytes: limits.memory_bytes ?? null,
      processes: limits.processes ?? null,
      openFiles: limits.open_files ?? null,
      ...(limits.cpu_millis === undefined ? {} : { cpuMillis: limits.cpu_millis }),
      logBytes: limits.log_bytes,
      logFiles: limits.log_files,
    },
    ...(identity === null ? {} : { identity }),
    singleProcess: binding.workload.single_process,
  };
}

/**
 * The files to compile in advance. The list is empty unless the binding allows compiling: the program then gets the
 * sealed files, and its runtime compiles them at each start.
 */
const allowedCompiled = ({ compiled = [], service }: Recipe, { interpreter }: Binding) =>
  interpreter[service?.interpreter ?? '']?.compile === true ? compiled : [];

function imageProgram(
  image: NonNullable<AskedService['image']>,
  entrypoint?: readonly string[],
  binding?: Binding,
): LaunchProgram {
  const login = binding && typeof image === 'string' ? registryLogin(binding, image) : undefined;
  const sealed = typeof image === 'object' && 'dockerfile' in image ? { artifact: IMAGE_ARTIFACT } : image;
  return { kind: 'image', image: sealed, ...(entrypoint === undefined ? {} : { entrypoint }), ...(login && { login }) };
}

type AskedService = NonNullable<Recipe['service']>;
type AskedProgram = Pick<AskedService, 'artifact' | 'path' | 'interpreter' | 'interpreter_args' | 'module'> & {
  readonly use_entrypoint?: boolean | undefined;
};

export function compileProgram(
  { artifact, path = '', interpreter, interpreter_args: words, module, use_entrypoint }: AskedProgram,
  recipe: Recipe,
  binding: Binding,
  host: HostFacts,
): LaunchProgram {
  const { external_input: inputs, service } = recipe;
  // The `args` of a task are its whole command, unless it asks for the image's entrypoint before them.
  if (service?.image !== undefined) return imageProgram(service.image, use_entrypoint ? undefined : []);
  if (interpreter === undefined) return { kind: 'artifact', artifact, path };

  const admitted = granted(binding.interpreter, interpreter);
  // A recipe names `--allow-precompiled` in case the binding allows compiling. Drop the option unless the file is
  // compiled or the binding allows the option, because wasmtime would otherwise run machine code that the recipe
  // supplied.
  const keepsPrecompiled =
    !isWasmtime(interpreter, admitted) ||
    admitted.allowed_options?.includes(PRECOMPILED) === true ||
    allowedCompiled(recipe, binding).some((one) => one.artifact === artifact && (one.path ?? '') === path);
  const allowedWords = words?.filter((word) => keepsPrecompiled || word !== PRECOMPILED);
  const entry = {
    entry: { artifact, path },
    ...(allowedWords === undefined ? {} : { args: allowedWords.map((word) => launchValue(word, binding)) }),
    ...(module === undefined ? {} : { module }),
  };

  if (admitted.origin === 'input') {
    const input = inputs.find(({ id }) => id === admitted.input);
    if (input === undefined) throw new TypeError('an unchecked interpreter');
    return { kind: 'interpreter', origin: 'input', artifact: INTERPRETER_ARTIFACT, digest: input.sha256, ...entry };
  }
  const digest = admitted.path === undefined ? undefined : host.interpreters[admitted.path];
  if (admitted.path === undefined || digest?.kind !== 'seen') throw new TypeError('an unchecked interpreter');
  const http = admitted.outgoing_http === false ? ({ withholdsHttp: true } as const) : {};
  return { kind: 'interpreter', origin: 'host', path: admitted.path, digest: digest.value, ...entry, ...http };
}

/** Looks up a grant that admission has already checked. A missing one is a bug in Idunn. */
function granted<T>(table: Readonly<Record<string, T>>, name: string): T {
  const value = Object.hasOwn(table, name) ? table[name] : undefined;
  if (value === undefined) throw new TypeError(`an unchecked grant: ${name}`);
  return value;
}
