import type { RefusalAnswer, VisitTicketAnswer } from '@idunn/client';
import { useEffect, useState } from 'react';
import { post } from '../../api.ts';
import { Refusal } from '../../components/index.ts';
import { Mark } from '../../components/mark.tsx';
import { useSession } from '../../session.ts';

const FIELDS = ['service', 'website', 'origin', 'state', 'path'];

/** Returns a person who has logged in to the website that sent them. The daemon decides where that is. */
export default function Visit() {
  const [refusal, setRefusal] = useState<RefusalAnswer | null>(null);
  const person = useSession()?.person;
  useEffect(() => {
    const query = new URLSearchParams(location.search);
    const body = Object.fromEntries(FIELDS.map((field) => [field, query.get(field) ?? '']));
    // A browser carries the fragment along redirects, so the visitor keeps their place in the page.
    void post<VisitTicketAnswer>('/v1/visits', body).then((answer) =>
      answer.ok ? location.replace(answer.value.url + location.hash) : setRefusal(answer.refusal),
    );
  }, []);
  return (
    <main className="login">
      <div className="card stack">
        <Mark size={56} />
        <h1>{refusal ? 'You cannot open this website' : 'Opening the website…'}</h1>
        {person && <p className="muted">You are logged in as {person.name}.</p>}
        {refusal && <Refusal refusal={refusal} />}
        {refusal && <a href="/">Go to the dashboard</a>}
      </div>
    </main>
  );
}
