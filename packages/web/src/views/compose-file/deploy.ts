import type { Answer } from '@idunn/client';
import { useEffect, useRef } from 'react';
import { useLocation } from 'wouter';
import { post } from '../../api.ts';
import { newOperationId } from '../../components/form.tsx';

/** Returns a function that deploys a commit, and shows the deployment unless the user has left the view. */
export function useDeploy(): (target: string, ref: string) => Promise<Answer<unknown>> {
  const [, navigate] = useLocation();
  const isShown = useRef(true);
  useEffect(() => {
    isShown.current = true;
    return () => {
      isShown.current = false;
    };
  }, []);
  return async (target, ref) => {
    const command = { kind: 'up', target, ref, operationId: newOperationId() };
    const begun = await post<{ transaction: string }>('/v1/commands', command);
    if (begun.ok && isShown.current) navigate(`/services/${target}?transaction=${begun.value.transaction}`);
    return begun;
  };
}
