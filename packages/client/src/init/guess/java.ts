import { type Facts, textOf } from '../facts.ts';
import type { ProposedLaunch } from '../model.ts';
import { startedBy } from './follow.ts';
import { launched } from './launched.ts';
import { nameOf } from './manifest.ts';
import { plainWords } from './plain-words.ts';

/** A jar that Maven makes to be run; `null` where nothing says that it can be. */
export function guessJava(facts: Facts): ProposedLaunch | null {
  const project = (textOf(facts, 'pom.xml') ?? '').replace(/<parent>[^]*?<\/parent>/, '');
  const runs = /<artifactId>(?:spring-boot-maven-plugin|maven-shade-plugin|quarkus-maven-plugin)</.test(project);
  const said = (name: string): string => new RegExp(`<${name}>([^<$]+)</${name}>`).exec(project)?.[1]?.trim() ?? '';
  const name = said('artifactId');
  if (!runs || name === '') return null;
  const jar = `target/${said('finalName') || `${name}-${said('version')}`}.jar`;
  const started = startedBy(facts, { argv: ['java', '-jar', jar], variables: [] });
  return started === null
    ? null
    : { kind: 'words', name, ...launched(facts, started, 'pom.xml makes a jar that runs') };
}

/** What a Procfile starts, whatever it is written in. */
export function guessProcfile(facts: Facts): ProposedLaunch | null {
  const web = /^web:\s*(.+)$/m.exec(textOf(facts, 'Procfile') ?? '')?.[1] ?? '';
  const line = plainWords(web);
  const started = line === null ? null : startedBy(facts, line);
  if (started === null) return null;
  return { kind: 'words', name: nameOf(facts), ...launched(facts, started, `Procfile says "web: ${web}"`) };
}
