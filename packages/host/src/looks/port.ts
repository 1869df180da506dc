export type { LookListener, LookOrders, LookPort, ServingCopy } from '@idunn/drivers';
