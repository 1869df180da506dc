import type { Answer, LookAddress, LookEvent } from '@idunn/client';
import { request } from '../../api.ts';
import { readJsonLines } from '../../json-lines.ts';

/**
 * Starts the copy unless it runs, and shows it in a new tab. A browser opens a tab only at the click itself, so the tab
 * comes first, and says what it waits for.
 */
export async function openCopy(target: string): Promise<Answer<LookAddress>> {
  const tab = window.open();
  const show = (text: string): void => {
    if (tab?.closed === false) tab.document.body.textContent = `Starting ${target} on a copy of its data… ${text}`;
  };
  if (tab !== null) {
    // The copy's scripts must get no handle on the dashboard.
    tab.opener = null;
    tab.document.title = `[COPY] ${target}`;
    Object.assign(tab.document.body.style, { font: '16px system-ui', margin: '20vh 2em', textAlign: 'center' });
  }
  show('');
  const address = await requestCopy(target, show);
  if (address.ok) tab?.location.replace(address.value.url);
  else tab?.close();
  return address;
}

async function requestCopy(target: string, onProgress: (text: string) => void): Promise<Answer<LookAddress>> {
  const [headers, body] = [{ 'content-type': 'application/json' }, JSON.stringify({ origin: location.origin })];
  const response = await request(`/v1/targets/${target}/look`, { method: 'POST', headers, body });
  if (!response.ok) return response;
  const lost = { code: 'daemon-unreachable', reason: 'The connection broke off.', remedy: 'Open the copy again.' };
  let result: Answer<LookAddress> = { ok: false, refusal: lost };
  await readJsonLines(response.value, (events) => {
    for (const event of events as LookEvent[]) {
      if (event.schema === 'idunn.look-progress/v1') onProgress(`(${event.text})`);
      if (event.schema === 'idunn.look/v1') result = { ok: true, value: event };
      if (event.schema === 'idunn.refusal/v1') result = { ok: false, refusal: event.refusal };
    }
  });
  return result;
}
