// Applies the options of `up` to the binding of an existing project. Repeating the command changes nothing.
import { type Answer, answered, type ChangeProjectRequest, declined } from '@idunn/client';
import { settingOfFiles, websitesNamed } from '@idunn/init';
import { subcodeOf } from '@idunn/kernel/messages';
import type { Context } from '../context.ts';
import { giveValues } from '../deploy/image.ts';
import { renderDns } from '../domains/render.ts';
import { printLines } from '../render/print.ts';
import { namedFiles } from './files.ts';
import { cloneHere, type NameMeaning } from './name-meaning.ts';
import { type ProjectOptions, parseWebsite, settingOfTags } from './options.ts';
import { dialogueOf } from './questions.ts';
import { renderFollowedTags, renderWebsite } from './render.ts';

export async function applySettings(
  context: Context,
  target: string,
  options: ProjectOptions,
  meaning: NameMeaning,
): Promise<Answer<unknown>> {
  const { environment, client } = context;
  const { compose, grant = [], containerPort, health, port, tcp, takeOver } = options;
  const here = compose && (meaning.kind === 'own' ? meaning : await cloneHere(environment, options.from));
  if (here === null)
    return declined(
      'init-repository-unusable',
      `${target} does not take its files from a folder`,
      'Use --compose in its clone, or choose another name.',
    );
  const files = here && compose && (await namedFiles(here.clone, environment.directory, compose));
  if (files?.ok === false) return files;

  const before = await client.changeProject(target, {});
  if (!before.ok) return before;
  if (options.machine !== undefined && options.machine !== before.value.machine) {
    const remedy = 'Leave out --machine, or use idunn move.';
    return declined('request-invalid', `${target} is on ${before.value.machine}, and up moves no data`, remedy);
  }

  const isNone = options.website?.includes('none') === true;
  const named = (isNone ? [] : (options.website ?? [])).map(parseWebsite);
  const typed = named[0]?.to;
  const service = (typed ?? before.value.website)?.split(':')[0];
  const website = containerPort === undefined || service === undefined ? typed : `${service}:${containerPort}`;
  if (isNone && before.value.website !== null) {
    const remedy = `Delete the line website and the table [route] in ${before.value.file}.`;
    return declined('request-invalid', `${target} has a website, and up takes none away`, remedy);
  }
  if (service === undefined && (options.domain ?? containerPort ?? health ?? port ?? tcp) !== undefined) {
    return declined('request-invalid', `${target} has no website`, 'Add --website CONTAINER:PORT.');
  }

  const needsRoute = (website !== undefined && before.value.listen === null) || (port ?? tcp) !== undefined;
  const request: ChangeProjectRequest = {
    ...(files && settingOfFiles(files.value)),
    ...(website !== undefined && { website }),
    ...(health !== undefined && { health }),
    ...(takeOver !== undefined && { takeOver: takeOver === 'none' ? null : takeOver }),
    ...(needsRoute && { route: { ...(port !== undefined && { port }), ...(tcp && { protocol: 'tcp' }) } }),
    ...settingOfTags(options),
    ...(options.leaveOut && { leaveOut: options.leaveOut.filter((name) => name !== 'none') }),
    ...(named.some(({ domain, path }, at) => at > 0 || domain + path !== '') && { websites: websitesNamed(named) }),
    grants: [...grant],
  };
  const changed = await withTerms(context, options, (agreed) =>
    client.changeProject(target, { ...request, ...agreed }),
  );
  if (!changed.ok) return changed;

  const { origin } = changed.value;
  if (!context.json && grant.length > 0 && origin !== undefined)
    printLines(environment.err, [`Whoever can push to ${origin} can now use ${grant.join(', ')}.`]);
  if (!context.json) printLines(environment.err, renderFollowedTags(target, options));
  // Show the website again: the binding keeps the earlier choice, although the new files may have another website.
  if (!context.json && files && typed === undefined)
    printLines(environment.err, renderWebsite(changed.value, changed.value.domains, undefined));
  const added = await addDomains(context, target, options, changed.value.domains);
  return added.ok ? giveValues(context, target, options) : added;
}

/** Sends a request. If it needs consent to the certificate authority's terms, asks for that and sends it again. */
export async function withTerms<T>(
  { environment }: Pick<Context, 'environment'>,
  options: ProjectOptions,
  send: (agreed: { readonly agreeToTerms?: true }) => Promise<Answer<T>>,
): Promise<Answer<T>> {
  const answer = await send(options.agreeToTerms === true ? { agreeToTerms: true } : {});
  if (answer.ok || subcodeOf(answer.refusal) !== 'terms-not-agreed') return answer;
  const agreed = await dialogueOf(environment, options)?.confirm(`${answer.refusal.reason} Do you agree?`, false);
  return agreed?.ok === true && agreed.value ? send({ agreeToTerms: true }) : answer;
}

/** Adds the domains of `--domain` that the binding lacks, as `idunn domain add` does. */
export async function addDomains(
  { environment, client, json, style }: Context,
  target: string,
  options: ProjectOptions,
  existing: readonly string[],
): Promise<Answer<unknown>> {
  const add = (options.domain ?? []).filter((name) => !existing.includes(name));
  if (add.length === 0) return answered(null);
  const send = (agreed: object) => client.changeDomains(target, { add, deploys: false, ...agreed });
  const saved = await withTerms({ environment }, options, send);
  if (!saved.ok) return saved;
  // Omit the notes about the old address, which may only have been that of an unfinished binding. The remaining notes
  // name the variables that follow the domain.
  const { addressNotes = [] } = saved.value;
  const notes = saved.value.notes.filter((note) => !addressNotes.includes(note));
  if (!json) printLines(environment.err, [...notes, ...renderDns(saved.value, style)]);
  return options.port === undefined ? saved : client.changeProject(target, { route: { port: options.port } });
}

/** Says where the websites' own domains point. `addDomains` does so only for those of `--domain`. */
export async function tellDns(
  { environment, client, json, style }: Context,
  target: string,
  names: readonly string[],
): Promise<void> {
  const list = json || names.length === 0 ? null : await client.domains(target);
  if (!list?.ok) return;
  const dns = [...new Set(names)].flatMap((name) => list.value.domains.find((one) => one.name === name)?.dns ?? []);
  printLines(environment.err, renderDns({ dns }, style));
}
