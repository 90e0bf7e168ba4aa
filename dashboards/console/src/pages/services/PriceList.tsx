import { Ellipsis } from "lucide-react";
import { type ReactNode, useState } from "react";
import { api, apiQuery, type Schemas, useQuery } from "@/api";
import { unitWords } from "@/lib/units";
import { texts } from "@/texts/services";
import {
  Async,
  Button,
  Card,
  type Column,
  formatCount,
  IconButton,
  Menu,
  Table,
  Time,
  useAction,
  useConfirm,
} from "@/ui";
import { PriceDialog } from "./PriceDialog";
import { formatPrice, hasThreshold, sortPrices, usualPer } from "./prices";

type Price = Schemas["ServicePrice"];
type Service = { id: string; name: string };

const pers: Record<number, string> = {
  1: texts.perOne,
  1_000: texts.perThousand,
  1_000_000: texts.perMillion,
};

/** What the units of a service cost now and will cost; what they did cost on demand. */
export function PriceList({ service }: { service: Service }) {
  const [isSetting, setSetting] = useState(false);
  const [showsPast, setShowsPast] = useState(false);
  const prices = useQuery(
    apiQuery("/api/services/{id}/prices", { path: { id: service.id }, query: { limit: Infinity } }),
  );
  return (
    <Card
      flush
      title={texts.prices}
      actions={
        <Button size="sm" needs="installation" onClick={() => setSetting(true)}>
          {texts.setPrice}
        </Button>
      }
    >
      <Async query={prices}>
        {({ items }) => {
          const { current, past } = sortPrices(items, Date.now());
          const rows = showsPast ? [...current, ...past] : current;
          return (
            <>
              {rows.length === 0 ? (
                <p className="px-4 pt-1 pb-4 text-sm text-muted">{texts.noPrices}</p>
              ) : (
                <Table
                  caption={texts.prices}
                  columns={columnsOf(service)}
                  rows={rows}
                  rowKey={(price) => price.id}
                />
              )}
              {past.length > 0 && !showsPast && (
                <div className="border-t p-2">
                  <Button size="sm" kind="quiet" onClick={() => setShowsPast(true)}>
                    {texts.earlierPrices(past.length)}
                  </Button>
                </div>
              )}
            </>
          );
        }}
      </Async>
      {isSetting && <PriceDialog service={service} onClose={() => setSetting(false)} />}
    </Card>
  );
}

const columnsOf = (service: Service): Column<Price>[] => [
  {
    id: "unit",
    header: texts.unit,
    width: "auto",
    phone: "title",
    cell: ({ unit }) => <span title={unit}>{unitWords(unit)}</span>,
  },
  {
    id: "price",
    header: texts.price,
    width: "auto",
    align: "right",
    phone: "detail",
    cell: (price) => <PriceOf price={price} />,
  },
  {
    id: "from",
    header: texts.inForce,
    width: "auto",
    align: "right",
    cell: ({ effective_from, effective_to }) => (
      <span className="whitespace-nowrap text-muted">
        <Time at={effective_from} />
        {effective_to && (
          <>
            {" – "}
            <Time at={effective_to} />
          </>
        )}
      </span>
    ),
  },
  {
    id: "more",
    header: "",
    width: "auto",
    align: "right",
    phone: "detail",
    cell: (price) => <PriceMenu service={service} price={price} />,
  },
];

function PriceOf({ price }: { price: Price }): ReactNode {
  const { usd_per_unit, usd_per_unit_above: above, above_units } = price;
  const per = usualPer(usd_per_unit);
  return (
    <span className="inline-flex flex-col py-1">
      <span className="whitespace-nowrap">
        {formatPrice(usd_per_unit, per)}
        <span className="text-muted"> / {pers[per]}</span>
      </span>
      {above !== null && hasThreshold(price) && (
        <span className="text-xs text-muted">
          {texts.aboveNote(formatPrice(above, per), formatCount(above_units))}
        </span>
      )}
    </span>
  );
}

function PriceMenu({ service, price }: { service: Service; price: Price }) {
  const [dialog, setDialog] = useState<"set" | "correct" | null>(null);
  const confirm = useConfirm();
  const path = { id: service.id, price_id: price.id };
  const end = useAction({
    run: (_, key) => api.post("/api/services/{id}/prices/{price_id}/end", { path, body: {}, key }),
    touches: ["services"],
    done: texts.priceEnded,
  });
  const askEnd = async () => {
    const isSure = await confirm({
      title: texts.endPriceTitle(price.unit),
      body: texts.endPriceBody,
      action: texts.endPriceAction,
    });
    if (isSure) end.start();
  };
  const isOver = !!price.effective_to && Date.parse(price.effective_to) <= Date.now();
  return (
    <>
      <Menu
        trigger={<IconButton icon={Ellipsis} size="sm" label={texts.priceActions(price.unit)} />}
        items={[
          !isOver && { label: texts.changePrice, needs: "installation", run: () => setDialog("set") },
          { label: texts.correctPrice, needs: "installation", run: () => setDialog("correct") },
          !isOver && {
            label: texts.endPriceAction,
            needs: "installation",
            run: () => void askEnd(),
          },
        ]}
      />
      {dialog && (
        <PriceDialog
          service={service}
          price={price}
          isCorrection={dialog === "correct"}
          onClose={() => setDialog(null)}
        />
      )}
    </>
  );
}
