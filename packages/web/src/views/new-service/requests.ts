// What the form of a new service asks the daemon. Only `addChecked` changes anything.
import type {
  Answer,
  PastedProject,
  PasteProjectRequest,
  RepositoryLook,
  ServiceDraft,
  ServiceWishes,
} from '@idunn/client';
import { post } from '../../api.ts';
import { textIn } from '../../components/typed.ts';
import { addServer, PRODUCTS } from '../servers/add-server.ts';
import { wishesOf } from './wishes.ts';

export type CheckedSource =
  | Readonly<{ kind: 'service'; wishes: ServiceWishes; draft: ServiceDraft }>
  | Readonly<{ kind: 'project'; request: PasteProjectRequest; project: PastedProject }>;

/**
 * Asks the daemon how it would run the form's source. For a repository, `onLook` receives the possible sets of compose
 * files, with the chosen set as `files`. It is called even if the daemon then refuses that set.
 */
export async function checkForm(
  fields: FormData,
  onLook: (look: RepositoryLook) => void,
): Promise<Answer<CheckedSource>> {
  const parsed = wishesOf(fields);
  if (!parsed.ok) return parsed;
  const wishes = parsed.value;
  const {
    target,
    health,
    variables = [],
    settings = {},
    port: _port,
    start: _start,
    store: _store,
    image,
    ...repository
  } = wishes;
  const project = {
    // Compose does not fill in placeholders such as {port}, so values with them are passed as ordinary variables.
    variables: [...variables, ...Object.entries(settings).map(([name, value]) => ({ name, value, secret: false }))],
    health,
    website: textIn(fields, 'website') || undefined,
  };

  if (textIn(fields, 'from') === 'compose') {
    const texts = { text: fields.get('text') as string, envText: textIn(fields, 'envText') || undefined };
    return checkProject({ ...project, ...texts, target: target ?? '' });
  }

  if (image === undefined) {
    const look = await post<RepositoryLook>('/v1/services/look', repository);
    if (!look.ok) return look;
    const isChosen = (choice: readonly string[]): boolean => JSON.stringify(choice) === fields.get('files');
    // Only a recipe uses a start command or a store. If the user gave either, default to no compose files.
    const defaultFiles = (wishes.start ?? wishes.store) ? [] : look.value.files;
    const files = [[], ...look.value.choices].find(isChosen) ?? defaultFiles;
    onLook({ ...look.value, files });
    if (files.length > 0)
      return checkProject({ ...project, target: target ?? look.value.target, repository: { ...repository, files } });
  }

  const draft = await post<ServiceDraft>('/v1/services/draft', wishes);
  if (draft.ok && draft.value.asProject)
    return checkProject({ ...project, ...draft.value.asProject, target: draft.value.target });
  return draft.ok ? { ok: true, value: { kind: 'service', wishes, draft: draft.value } } : draft;
}

async function checkProject(request: PasteProjectRequest): Promise<Answer<CheckedSource>> {
  const project = await post<PastedProject>('/v1/projects', request);
  return project.ok ? { ok: true, value: { kind: 'project', request, project: project.value } } : project;
}

export async function addChecked(
  checked: CheckedSource,
  report: (step: string) => void,
  addresses: PasteProjectRequest['addresses'],
): Promise<Answer<unknown>> {
  if (checked.kind === 'project') return post('/v1/projects', { ...checked.request, addresses, adds: true });
  const { digest, target, servers = [] } = checked.draft;
  const written = await post('/v1/services', { wishes: checked.wishes, digest });
  if (!written.ok) return written;
  for (const server of servers) {
    report(`Starting ${PRODUCTS[server.kind]?.title}…`);
    const started = await addServer(target, server);
    if (!started.ok) return started;
  }
  return written;
}
