export type { LookListener, LookOrders, LookPort, RunningCopy } from '@idunn/drivers';
