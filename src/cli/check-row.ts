import { BulkItem } from '../api/schemas/allocations.ts';
import { checker } from '../api/validate.ts';

/** Checks a row of `allocate --from`. It is a module of its own because the schemas take longer to load than most commands run. */
export const checkRow = checker(BulkItem);
