name: morning-report
description: Waits for the numbers of the day before, and writes a report about them.
templates:
  - key: news
    title_template: Read the news about our shop
    required_capabilities: [demo]
    service: openai-gpt
    estimated_cost_usd: 0.02
  - key: numbers
    title_template: Get the sales numbers
    required_capabilities: [demo]
    payload_template: {demo: numbers}
  - key: report
    depends_on: [news, numbers]
    title_template: Write the morning report
    required_capabilities: [demo]
    service: openai-gpt
    estimated_cost_usd: 0.05
    payload_template: {cost_usd: 0.04}
