import type { ServiceDraft } from '@idunn/client';
import { Fragment, type ReactNode } from 'react';
import { Copy, Digest, Prose, Refusal } from '../../components/index.ts';

/** Shows the draft of a new service, problems first. `children` is the button that adds the service. */
export function Draft({ draft, children }: { readonly draft: ServiceDraft; readonly children: ReactNode }) {
  const { target, ref, commit, recipe, binding, obstacles, faults, doubts, guesses, grants } = draft;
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
          <p>Change the form or the repository, and look again. For what the page cannot grant, use idunn init.</p>
        </div>
      ))}
      {doubts.map(({ what, remedy }) => (
        <div key={what} className="notice warn">
          <p className="sentence">{what}.</p>
          <p>{remedy}</p>
        </div>
      ))}
      <section className="card stack">
        <h2>
          Found in {ref.replace('refs/heads/', '')} at <Digest value={commit} />
        </h2>
        <ul>
          {guesses.map(({ what, because }, at) => (
            <li key={at}>
              {what} <span className="muted">({because})</span>
            </li>
          ))}
        </ul>
        {!recipe.committed && (
          <p className="muted">
            The commit has no recipe, so the binding holds this one. To change it later, commit it as{' '}
            <code>{recipe.path}</code>: that file then takes its place.
          </p>
        )}
        <Text title="The recipe" {...recipe} />
      </section>
      <section className="card stack">
        <h2>What you grant {target}</h2>
        <dl className="facts">
          {grants.map(({ what, value }) => (
            <Fragment key={what}>
              <dt>{what}</dt>
              <dd>{value}</dd>
            </Fragment>
          ))}
        </dl>
        <p className="muted">Its code runs on this machine without a sandbox. Add only a repository that you trust.</p>
        <Text title="The binding" {...binding} />
        <div className="row adding">{children}</div>
      </section>
    </>
  );
}

const Text = ({ title, path, text }: { readonly title: string; readonly path: string; readonly text: string }) => (
  <details>
    <summary>{title}</summary>
    <div className="row spread">
      <code>{path}</code>
      <Copy text={text} label={title.toLowerCase()} />
    </div>
    <pre>{text}</pre>
  </details>
);
