import type { ServiceDraft } from '@idunn/client';
import { Fragment, type ReactNode } from 'react';
import { Copy, Digest, Prose, Refusal } from '../../components/index.ts';
import { PRODUCTS } from '../servers/add-server.ts';

/** Shows the draft of a new service, problems first. `children` is the form that adds the service. */
export function Draft({ draft, children }: { readonly draft: ServiceDraft; readonly children: ReactNode }) {
  const { target, ref, commit, recipe, binding, obstacles, faults, doubts, guesses, grants, servers = [] } = draft;
  return (
    <>
      {obstacles.map((one) => (
        <Refusal key={one.reason} refusal={one} />
      ))}
      {faults.map(({ file, message }, at) => (
        <div key={at} className="notice bad" role="alert">
          <p>
            <code>{file.split('/').at(-1)}</code>: <Prose text={message} />
          </p>
          <p>Change the form or the repository, and check again. For what the page cannot grant, use idunn init.</p>
        </div>
      ))}
      {doubts.map(({ what, remedy }) => (
        <div key={what} className="notice warn">
          <p className="sentence">{what}.</p>
          <p>
            <Prose text={remedy} />
          </p>
        </div>
      ))}
      <section className="card stack">
        <h2>How {target} will run</h2>
        <dl className="facts">
          {grants.map(({ what, value }) => (
            <Fragment key={what}>
              <dt>{what}</dt>
              <dd>{value}</dd>
            </Fragment>
          ))}
        </dl>
        {servers.map(({ kind }) => (
          <p key={kind}>
            It gets a new, empty {PRODUCTS[kind]?.title} server. To use your own, add its URL to “Secrets”.
          </p>
        ))}
        {commit && (
          <details>
            <summary>
              Found in {ref.replace('refs/heads/', '')} at <Digest value={commit} />
            </summary>
            <ul>
              {guesses.map(({ what, because }, at) => (
                <li key={at}>
                  {what} <span className="muted">({because})</span>
                </li>
              ))}
            </ul>
          </details>
        )}
        {commit && <FileText title="Build settings (commit this file to change them later)" {...recipe} />}
        <FileText title="Settings on the machine" {...binding} />
        <p className="muted">
          Its code runs on your machine{commit && ' without a sandbox'}, so deploy only what you trust.
        </p>
        {children}
      </section>
    </>
  );
}

export const FileText = ({ title, path, text }: Readonly<Record<'title' | 'path' | 'text', string>>) => (
  <details>
    <summary>{title}</summary>
    <div className="row spread">
      <code>{path}</code>
      <Copy text={text} label={path} />
    </div>
    <pre>{text}</pre>
  </details>
);
