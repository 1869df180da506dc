import { lazy, type ReactNode, Suspense, useState } from 'react';
import { useTarget } from '../live/index.ts';
import { mayOperate, useSession } from '../session.ts';
import { Boundary } from '../shell/boundary.tsx';
import { type Action, actionsIn, labelOf, scopeOf } from './action.ts';

const ActionDialog = lazy(() => import('./forms.tsx'));

let open: (action: Action) => void = () => undefined;

export const openAction = (action: Action): void => open(action);

/** Owns the dialog, so that it stays open if a status change removes its button. */
export function ActionHost() {
  const [action, setAction] = useState<Action | null>(null);
  open = setAction;
  if (action === null) return null;
  return (
    <Boundary>
      <Suspense>
        <ActionDialog action={action} onClose={() => setAction(null)} />
      </Suspense>
    </Boundary>
  );
}

interface ActionButtonProps {
  readonly action: Action;
  readonly children?: ReactNode;
  readonly primary?: boolean;
  readonly small?: boolean;
}

/** A button that only opens the action's dialog. It is hidden if the user's role does not allow the action. */
export function ActionButton({ action, children, primary = false, small = false }: ActionButtonProps) {
  if (!mayOperate(useSession(), scopeOf(action))) return null;
  const classes = `${primary ? 'primary' : ''} ${small ? 'small' : ''}`;
  return (
    <button type="button" className={classes} aria-haspopup="dialog" onClick={() => open(action)}>
      {children ?? labelOf(action)}
    </button>
  );
}

export function RemedyButtons({ remedy, target }: { readonly remedy: string; readonly target: string }) {
  const actions = actionsIn(remedy, target, useTarget(target)?.transaction?.id);
  return actions.map((action) => <ActionButton key={labelOf(action)} action={action} small />);
}
