import { catalogue, type HistoryDraft, type Moment } from '@idunn/kernel';
import { type IncidentRecord } from '../../records/incident.ts';
import type { IncidentEvent } from '../api.ts';
import { isoAt } from '../show.ts';

export function historyOf(
  kind: 'incident.opened' | 'incident.closed',
  { id, target, code, detail, openedAt, told }: IncidentRecord,
  { wallMs: atMs }: Moment,
): HistoryDraft {
  const body = { incident: id, code, detail, since: isoAt(openedAt), told };
  return { kind, subject: target, actor: 'idunn', tenant: 'local', atMs, body };
}

export function eventOf(
  state: IncidentEvent['state'],
  { id: incident, target, code, detail }: IncidentRecord,
  at: Moment,
): IncidentEvent {
  const { remedy } = catalogue[code];
  return { event: 'incident', at: isoAt(at), target, transaction: null, state, incident, code, detail, remedy };
}
