import assert from "node:assert/strict";
import { test } from "node:test";

import { total } from "./shop.js";

test("every item is charged", () => assert.equal(total(500, 3), "$1,500.00"));
