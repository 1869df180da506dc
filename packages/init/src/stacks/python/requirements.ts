import { posix } from 'node:path';
import { parse } from 'smol-toml';
import { z } from 'zod';
import { type Facts, firstTracked, type SourceText, textOf } from '../../facts.ts';

const FILES = ['requirements.txt', 'requirements/production.txt', 'requirements/prod.txt', 'requirements/base.txt'];
const INCLUDE = /^\s*(?:-r|--requirement)[ =]*(\S+)/gm;
const REQUIREMENT = /^\s*([A-Za-z0-9][\w.-]*)\s*(?:\[([^\]]*)\])?/;

const Pyproject = z.object({
  project: z.object({ name: z.string().optional(), dependencies: z.array(z.string()).optional() }).optional(),
  'build-system': z.object({ 'build-backend': z.string().optional() }).optional(),
  tool: z
    .object({
      uv: z.object({}).optional(),
      fastapi: z.object({ entrypoint: z.string().optional() }).optional(),
      poetry: z
        .object({ name: z.string().optional(), dependencies: z.record(z.string(), z.unknown()).optional() })
        .optional(),
    })
    .optional(),
});
const WithExtras = z.object({ extras: z.array(z.string()) });

/**
 * Returns an empty object if pyproject.toml is missing or invalid. The installer reports the error with its location.
 */
export function pyprojectOf(facts: Facts): z.infer<typeof Pyproject> {
  try {
    return Pyproject.parse(parse(textOf(facts, 'pyproject.toml') ?? ''));
  } catch {
    return {};
  }
}

/** The requirements file for production, then the files that it includes. */
export function requirementFiles(facts: Facts): readonly SourceText[] {
  const first = firstTracked(facts, FILES);
  const paths = new Set(first === null ? [] : [first]);
  for (const path of paths) {
    for (const [, included = ''] of (textOf(facts, path) ?? '').matchAll(INCLUDE))
      paths.add(posix.join(posix.dirname(path), included));
  }
  return [...paths].map((path) => ({ path, text: textOf(facts, path) ?? '' }));
}

/** The requirements that pyproject.toml names, in the standard table or in Poetry's. */
export function projectRequirements(facts: Facts): readonly string[] {
  const { project, tool } = pyprojectOf(facts);
  const ofPoetry = Object.entries(tool?.poetry?.dependencies ?? {})
    .filter(([name]) => name !== 'python')
    .map(([name, value]) => `${name}[${WithExtras.safeParse(value).data?.extras.join() ?? ''}]`);
  return [...(project?.dependencies ?? []), ...ofPoetry];
}

/** The normalised names of the Python packages that the program needs in production. */
export function needed(facts: Facts): readonly string[] {
  const lines = [...requirementFiles(facts).flatMap(({ text }) => text.split('\n')), ...projectRequirements(facts)];
  const names = lines.flatMap((line) => {
    const [, written, extras = ''] = REQUIREMENT.exec(line) ?? [];
    if (written === undefined) return [];
    const name = written.toLowerCase().replaceAll(/[_.]+/g, '-');
    return name === 'fastapi' && /standard|all/.test(extras) ? [name, 'uvicorn'] : [name];
  });
  return [...new Set(names)];
}
