import type { Api } from "./schema.js";
import type { Transport } from "./transport.js";

const PATH = "/api/tool-connections";

/** The accounts that customers connect at tool servers. Take `customer` from your own sign-in. */
export class Connections {
  constructor(private readonly api: Transport) {}

  /**
   * Returns the consent page, from which the browser returns to `returnUrl`. Never take `returnUrl`
   * from the customer's request.
   */
  async authorize(server: string, { customer, returnUrl }: { customer: string; returnUrl: string }): Promise<string> {
    const body: Api["NewToolAuthorization"] = { server, customer, return_url: returnUrl };
    return (await this.api.request<Api["ToolConsentPage"]>("POST", `${PATH}/authorize`, body)).url;
  }

  /**
   * Connects the account if this customer started, and returns the server's name. `toolConsent` is the
   * query parameter `tool_consent` with which the browser returned.
   */
  async confirm(toolConsent: string, { customer }: { customer: string }): Promise<string> {
    const body: Api["ToolConsent"] = { tool_consent: toolConsent, customer };
    return (await this.api.request<Api["ConnectedTool"]>("POST", `${PATH}/confirm`, body)).server;
  }

  /** Returns a customer's connections. */
  async list(customer: string): Promise<Api["ToolConnection"][]> {
    if (!customer) throw new TypeError("the filter customer has no value");
    const path = `${PATH}?limit=200&customer=${encodeURIComponent(customer)}`;
    return (await this.api.request<{ items: Api["ToolConnection"][] }>("GET", path)).items;
  }

  /** Removes a connection and its tokens. */
  async disconnect(id: string): Promise<void> {
    if (!/^[\da-f-]{36}$/i.test(id)) throw new TypeError("a connection's id must be a UUID");
    await this.api.request("DELETE", `${PATH}/${id}`);
  }
}
