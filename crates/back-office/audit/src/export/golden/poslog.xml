<?xml version="1.0" encoding="UTF-8"?>
<POSLog xmlns="http://www.nrf-arts.org/IXRetail/namespace/" MajorVersion="6" MinorVersion="0" FixVersion="0">
 <Transaction>
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>1</SequenceNumber>
  <OperatorID>101</OperatorID>
  <BeginDateTime>2026-11-27T05:00:00-05:00</BeginDateTime>
  <ControlTransaction>
   <OperatorSignOn>
    <StartDateTimestamp>2026-11-27T05:00:00-05:00</StartDateTimestamp>
   </OperatorSignOn>
  </ControlTransaction>
 </Transaction>
 <Transaction>
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>3</SequenceNumber>
  <BeginDateTime>2026-11-27T05:00:00-05:00</BeginDateTime>
  <ControlTransaction>
   <OperatorSignOff>
    <EndDateTimestamp>2026-11-27T05:00:00-05:00</EndDateTimestamp>
   </OperatorSignOff>
  </ControlTransaction>
 </Transaction>
 <Transaction TypeCode="SaleTransaction">
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>6</SequenceNumber>
  <TransactionID>S1-1</TransactionID>
  <OperatorID>102</OperatorID>
  <CurrencyCode>USD</CurrencyCode>
  <RetailTransaction TransactionStatus="Suspended">
   <LineItem>
    <Sale ItemType="Stock">
     <POSIdentity>
      <POSItemID>ham</POSItemID>
     </POSIdentity>
     <ItemID>ham</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <LotNumber>L7</LotNumber>
     <Description TypeCode="Short">Item ham</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="KGM">8.985</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="KGM">8.985</ActualSalesUnitPrice>
     <ExtendedAmount Currency="USD">1.93</ExtendedAmount>
     <ExtendedDiscountAmount Currency="USD">0.05</ExtendedDiscountAmount>
     <Quantity UnitOfMeasureCode="KGM">0.455</Quantity>
     <RetailPriceModifier MethodCode="PriceOverride">
      <SequenceNumber>1</SequenceNumber>
      <NewPrice Currency="USD" UnitOfMeasureCode="KGM">8.985</NewPrice>
      <ReasonCode>dented tin</ReasonCode>
     </RetailPriceModifier>
     <RetailPriceModifier MethodCode="Promotion">
      <SequenceNumber>2</SequenceNumber>
      <Amount Currency="USD" Action="Subtract">0.05</Amount>
      <PromotionID>tv</PromotionID>
      <Description>Door-buster</Description>
     </RetailPriceModifier>
     <Tax TaxType="Sales">
      <TaxAuthority>State</TaxAuthority>
      <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">1.98</TaxableAmount>
      <Amount Currency="USD">0.08</Amount>
      <Percent>4</Percent>
     </Tax>
     <SerialNumber>S1</SerialNumber>
     <ItemLink>7</ItemLink>
     <TaxIncludedInPriceFlag>false</TaxIncludedInPriceFlag>
    </Sale>
    <SequenceNumber>1</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="Cash" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
    </Tender>
    <SequenceNumber>2</SequenceNumber>
   </LineItem>
   <LineItem>
    <Rounding Currency="USD" RoundingDirection="Up">0.02</Rounding>
    <SequenceNumber>3</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="Cash" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
     <ForeignCurrency>
      <CurrencyCode>EUR</CurrencyCode>
      <OriginalFaceAmount Currency="EUR">4.00</OriginalFaceAmount>
      <ExchangeRate>1.25</ExchangeRate>
     </ForeignCurrency>
    </Tender>
    <SequenceNumber>4</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="Voucher" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
     <Voucher TypeCode="Voucher">
      <FaceValueAmount Currency="USD">10.00</FaceValueAmount>
      <SerialNumber>V-1</SerialNumber>
     </Voucher>
    </Tender>
    <SequenceNumber>5</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="Check" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
    </Tender>
    <SequenceNumber>6</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="Lanemesh:StoreCredit" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
     <Voucher TypeCode="Voucher">
      <SerialNumber>V-1</SerialNumber>
     </Voucher>
    </Tender>
    <SequenceNumber>7</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="CustomerAccount" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
     <StoreAccount>
      <AccountID>700</AccountID>
     </StoreAccount>
    </Tender>
    <SequenceNumber>8</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="GiftCard" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
     <GiftCard>
      <CardNumber>V-1</CardNumber>
      <CurrentBalance Currency="USD">21.04</CurrentBalance>
     </GiftCard>
    </Tender>
    <SequenceNumber>9</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="Lanemesh:Points" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
     <StoreAccount>
      <AccountID>700</AccountID>
     </StoreAccount>
    </Tender>
    <SequenceNumber>10</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="CreditDebit" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
    </Tender>
    <SequenceNumber>11</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="Lanemesh:Custom" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
     <TenderName xmlns="urn:lanemesh:poslog">Venmo</TenderName>
    </Tender>
    <SequenceNumber>12</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="FoodStamps" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
    </Tender>
    <SequenceNumber>13</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="CreditDebit" TypeCode="Sale">
     <Amount Currency="USD">2.00</Amount>
     <Authorization>
      <AuthorizationCode>000001</AuthorizationCode>
      <ReferenceNumber>t-1</ReferenceNumber>
     </Authorization>
     <Tip Currency="USD">0.30</Tip>
    </Tender>
    <SequenceNumber>14</SequenceNumber>
   </LineItem>
   <Total TotalType="TransactionGrossAmount" CurrencyCode="USD">1.98</Total>
   <Total TotalType="DiscountAmount" CurrencyCode="USD">0.00</Total>
   <Total TotalType="TransactionNetAmount" CurrencyCode="USD">1.98</Total>
   <Total TotalType="TransactionTaxAmount" CurrencyCode="USD">0.00</Total>
   <Total TotalType="TransactionTaxIncluded" CurrencyCode="USD">0.00</Total>
   <Total TotalType="TransactionGrandAmount" CurrencyCode="USD">1.98</Total>
   <Customer>
    <CustomerID>700</CustomerID>
   </Customer>
  </RetailTransaction>
  <BusinessDayDate>2026-11-27</BusinessDayDate>
  <BeginDateTime>2026-11-27T05:00:00-05:00</BeginDateTime>
  <EndDateTime>2026-11-27T05:00:00-05:00</EndDateTime>
 </Transaction>
 <Transaction TypeCode="SaleTransaction">
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>64</SequenceNumber>
  <TransactionID>1-000003</TransactionID>
  <OperatorID OperatorName="Ada" OperatorType="Cashier">101</OperatorID>
  <CurrencyCode>USD</CurrencyCode>
  <ReceiptDateTime>2026-11-27T05:00:00-05:00</ReceiptDateTime>
  <ReceiptNumber>1-000003</ReceiptNumber>
  <RetailTransaction TransactionStatus="Finished">
   <LineItem>
    <Sale ItemType="Stock">
     <POSIdentity>
      <POSItemID>milk</POSItemID>
     </POSIdentity>
     <ItemID>milk</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <LotNumber>L7</LotNumber>
     <Description TypeCode="Short">Item milk</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">1.98</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">1.98</ActualSalesUnitPrice>
     <ExtendedAmount Currency="USD">3.56</ExtendedAmount>
     <ExtendedDiscountAmount Currency="USD">0.40</ExtendedDiscountAmount>
     <Quantity UnitOfMeasureCode="EA">2</Quantity>
     <RetailPriceModifier MethodCode="PriceOverride">
      <SequenceNumber>1</SequenceNumber>
      <NewPrice Currency="USD" UnitOfMeasureCode="EA">1.98</NewPrice>
      <ReasonCode>dented</ReasonCode>
     </RetailPriceModifier>
     <RetailPriceModifier MethodCode="Promotion">
      <SequenceNumber>2</SequenceNumber>
      <Amount Currency="USD" Action="Subtract">0.40</Amount>
      <PromotionID>two-milks</PromotionID>
      <Description>2 milks</Description>
     </RetailPriceModifier>
     <Tax TaxType="VAT">
      <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="true">3.56</TaxableAmount>
      <Amount Currency="USD">0.00</Amount>
      <Percent>8</Percent>
      <TaxGroupID Name="Sales tax">standard</TaxGroupID>
     </Tax>
     <TaxIncludedInPriceFlag>true</TaxIncludedInPriceFlag>
    </Sale>
    <SequenceNumber>1</SequenceNumber>
   </LineItem>
   <LineItem>
    <Sale ItemType="Deposit">
     <ItemID>milk</ItemID>
     <Description TypeCode="Short">Item milk</Description>
     <ExtendedAmount Currency="USD">0.50</ExtendedAmount>
     <ItemLink>1</ItemLink>
    </Sale>
    <SequenceNumber>3</SequenceNumber>
   </LineItem>
   <LineItem>
    <Sale ItemType="Stock">
     <POSIdentity>
      <POSItemID>ham</POSItemID>
     </POSIdentity>
     <ItemID>ham</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <Description TypeCode="Short">Item ham</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="Hours">2.50</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="Hours">2.50</ActualSalesUnitPrice>
     <ExtendedAmount Currency="USD">1.14</ExtendedAmount>
     <Quantity UnitOfMeasureCode="Hours">0.250</Quantity>
     <Tax TaxType="Sales">
      <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">1.14</TaxableAmount>
      <Amount Currency="USD">0.00</Amount>
      <Percent>8</Percent>
      <TaxGroupID Name="Sales tax">standard</TaxGroupID>
     </Tax>
     <ItemLink>1</ItemLink>
     <TaxIncludedInPriceFlag>false</TaxIncludedInPriceFlag>
    </Sale>
    <SequenceNumber>2</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="Cash" TypeCode="Sale">
     <Amount Currency="USD">5.48</Amount>
    </Tender>
    <SequenceNumber>4</SequenceNumber>
   </LineItem>
   <LineItem>
    <TenderChange TenderType="Cash">
     <Amount Currency="USD">1.00</Amount>
    </TenderChange>
    <SequenceNumber>5</SequenceNumber>
   </LineItem>
   <Total TotalType="TransactionGrossAmount" CurrencyCode="USD">4.48</Total>
   <Total TotalType="DiscountAmount" CurrencyCode="USD">0.00</Total>
   <Total TotalType="TransactionNetAmount" CurrencyCode="USD">4.48</Total>
   <Total TotalType="TransactionTaxAmount" CurrencyCode="USD">0.00</Total>
   <Total TotalType="TransactionTaxIncluded" CurrencyCode="USD">0.00</Total>
   <Total TotalType="TransactionGrandAmount" CurrencyCode="USD">4.48</Total>
  </RetailTransaction>
  <BusinessDayDate>2026-11-27</BusinessDayDate>
  <BeginDateTime>2026-11-27T05:00:00-05:00</BeginDateTime>
  <EndDateTime>2026-11-27T05:00:00-05:00</EndDateTime>
 </Transaction>
 <Transaction TypeCode="ExchangeTransaction">
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>65</SequenceNumber>
  <TransactionID>1-000003</TransactionID>
  <OperatorID OperatorName="Ada" OperatorType="Cashier">101</OperatorID>
  <CurrencyCode>USD</CurrencyCode>
  <ReceiptDateTime>2026-11-27T05:00:00-05:00</ReceiptDateTime>
  <ReceiptNumber>1-000003</ReceiptNumber>
  <RetailTransaction TransactionStatus="PostVoided">
   <LineItem>
    <Sale ItemType="Stock">
     <POSIdentity>
      <POSItemID>milk</POSItemID>
     </POSIdentity>
     <ItemID>milk</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <Description TypeCode="Short">Item milk</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">1.98</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">1.98</ActualSalesUnitPrice>
     <ExtendedAmount Currency="USD">1.93</ExtendedAmount>
     <ExtendedDiscountAmount Currency="USD">0.05</ExtendedDiscountAmount>
     <Quantity UnitOfMeasureCode="EA">2</Quantity>
     <RetailPriceModifier MethodCode="Promotion">
      <SequenceNumber>1</SequenceNumber>
      <Amount Currency="USD" Action="Subtract">0.05</Amount>
      <PromotionID>tv</PromotionID>
      <Description>Door-buster</Description>
     </RetailPriceModifier>
     <Tax TaxType="Sales">
      <TaxAuthority>State</TaxAuthority>
      <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">1.98</TaxableAmount>
      <Amount Currency="USD">0.08</Amount>
      <Percent>4</Percent>
     </Tax>
     <TaxIncludedInPriceFlag>false</TaxIncludedInPriceFlag>
    </Sale>
    <SequenceNumber>1</SequenceNumber>
   </LineItem>
   <LineItem>
    <Sale ItemType="Stock">
     <POSIdentity>
      <POSItemID>ham</POSItemID>
     </POSIdentity>
     <ItemID>ham</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <LotNumber>L7</LotNumber>
     <Description TypeCode="Short">Item ham</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="KGM">8.985</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="KGM">8.985</ActualSalesUnitPrice>
     <ExtendedAmount Currency="USD">1.93</ExtendedAmount>
     <ExtendedDiscountAmount Currency="USD">0.05</ExtendedDiscountAmount>
     <Quantity UnitOfMeasureCode="KGM">0.455</Quantity>
     <RetailPriceModifier MethodCode="PriceOverride">
      <SequenceNumber>1</SequenceNumber>
      <NewPrice Currency="USD" UnitOfMeasureCode="KGM">8.985</NewPrice>
      <ReasonCode>dented tin</ReasonCode>
     </RetailPriceModifier>
     <RetailPriceModifier MethodCode="Promotion">
      <SequenceNumber>2</SequenceNumber>
      <Amount Currency="USD" Action="Subtract">0.05</Amount>
      <PromotionID>tv</PromotionID>
      <Description>Door-buster</Description>
     </RetailPriceModifier>
     <Tax TaxType="Sales">
      <TaxAuthority>State</TaxAuthority>
      <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">1.98</TaxableAmount>
      <Amount Currency="USD">0.08</Amount>
      <Percent>4</Percent>
     </Tax>
     <SerialNumber>S1</SerialNumber>
     <ItemLink>7</ItemLink>
     <TaxIncludedInPriceFlag>false</TaxIncludedInPriceFlag>
    </Sale>
    <SequenceNumber>1</SequenceNumber>
   </LineItem>
   <LineItem>
    <Sale ItemType="Stock">
     <POSIdentity>
      <POSItemID>tea</POSItemID>
     </POSIdentity>
     <ItemID>tea</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <Description TypeCode="Short">Item tea</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</ActualSalesUnitPrice>
     <ExtendedAmount Currency="USD">1.93</ExtendedAmount>
     <ExtendedDiscountAmount Currency="USD">0.05</ExtendedDiscountAmount>
     <Quantity UnitOfMeasureCode="EA">1</Quantity>
     <RetailPriceModifier MethodCode="Promotion">
      <SequenceNumber>1</SequenceNumber>
      <Amount Currency="USD" Action="Subtract">0.05</Amount>
      <PromotionID>tv</PromotionID>
      <Description>Door-buster</Description>
     </RetailPriceModifier>
     <Tax TaxType="Sales">
      <TaxAuthority>State</TaxAuthority>
      <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">1.98</TaxableAmount>
      <Amount Currency="USD">0.08</Amount>
      <Percent>4</Percent>
     </Tax>
     <TaxIncludedInPriceFlag>false</TaxIncludedInPriceFlag>
    </Sale>
    <SequenceNumber>1</SequenceNumber>
   </LineItem>
   <LineItem>
    <Sale ItemType="Stock">
     <POSIdentity>
      <POSItemID>tea</POSItemID>
     </POSIdentity>
     <ItemID>tea</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <Description TypeCode="Short">Item tea</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</ActualSalesUnitPrice>
     <ExtendedAmount Currency="USD">4.00</ExtendedAmount>
     <Quantity UnitOfMeasureCode="EA">1</Quantity>
     <Tax TaxType="Sales">
      <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">4.00</TaxableAmount>
      <Amount Currency="USD">0.00</Amount>
      <Percent>8</Percent>
      <TaxGroupID Name="Sales tax">standard</TaxGroupID>
     </Tax>
     <TaxIncludedInPriceFlag>false</TaxIncludedInPriceFlag>
    </Sale>
    <SequenceNumber>2</SequenceNumber>
   </LineItem>
   <LineItem>
    <Sale ItemType="Stock">
     <POSIdentity>
      <POSItemID>grapes</POSItemID>
     </POSIdentity>
     <ItemID>grapes</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <Description TypeCode="Short">Item grapes</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="LBR">2.99</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="LBR">2.99</ActualSalesUnitPrice>
     <ExtendedAmount Currency="USD">3.68</ExtendedAmount>
     <Quantity UnitOfMeasureCode="LBR">1.230</Quantity>
     <Tax TaxType="Sales">
      <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">3.68</TaxableAmount>
      <Amount Currency="USD">0.00</Amount>
      <Percent>8</Percent>
      <TaxGroupID Name="Sales tax">standard</TaxGroupID>
     </Tax>
     <TaxIncludedInPriceFlag>false</TaxIncludedInPriceFlag>
    </Sale>
    <SequenceNumber>3</SequenceNumber>
   </LineItem>
   <LineItem>
    <Return ItemType="Stock">
     <POSIdentity>
      <POSItemID>tea</POSItemID>
     </POSIdentity>
     <ItemID>tea</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <Description TypeCode="Short">Item tea</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</ActualSalesUnitPrice>
     <ExtendedAmount Currency="USD">4.00</ExtendedAmount>
     <Quantity UnitOfMeasureCode="EA">1</Quantity>
     <Tax TaxType="Sales">
      <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">4.00</TaxableAmount>
      <Amount Currency="USD">0.00</Amount>
      <Percent>8</Percent>
      <TaxGroupID Name="Sales tax">standard</TaxGroupID>
     </Tax>
     <TransactionLink ReasonCode="Return">
      <TransactionID>1-000001</TransactionID>
      <LineItemSequenceNumber>2</LineItemSequenceNumber>
     </TransactionLink>
     <TaxIncludedInPriceFlag>false</TaxIncludedInPriceFlag>
     <Disposal Method="ReturnToStock">
     </Disposal>
     <Reason>does not fit</Reason>
    </Return>
    <SequenceNumber>4</SequenceNumber>
   </LineItem>
   <LineItem>
    <Return ItemType="Stock">
     <POSIdentity>
      <POSItemID>tea</POSItemID>
     </POSIdentity>
     <ItemID>tea</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <Description TypeCode="Short">Item tea</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</ActualSalesUnitPrice>
     <ExtendedAmount Currency="USD">4.00</ExtendedAmount>
     <Quantity UnitOfMeasureCode="EA">1</Quantity>
     <Tax TaxType="Sales">
      <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">4.00</TaxableAmount>
      <Amount Currency="USD">0.00</Amount>
      <Percent>8</Percent>
      <TaxGroupID Name="Sales tax">standard</TaxGroupID>
     </Tax>
     <TransactionLink ReasonCode="Return">
      <TransactionID>1-000001</TransactionID>
      <LineItemSequenceNumber>2</LineItemSequenceNumber>
     </TransactionLink>
     <TaxIncludedInPriceFlag>false</TaxIncludedInPriceFlag>
     <Disposal Method="WriteOff">
     </Disposal>
     <Reason>does not fit</Reason>
    </Return>
    <SequenceNumber>5</SequenceNumber>
   </LineItem>
   <LineItem>
    <Return ItemType="Stock">
     <POSIdentity>
      <POSItemID>tea</POSItemID>
     </POSIdentity>
     <ItemID>tea</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <Description TypeCode="Short">Item tea</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</ActualSalesUnitPrice>
     <ExtendedAmount Currency="USD">4.00</ExtendedAmount>
     <Quantity UnitOfMeasureCode="EA">1</Quantity>
     <Tax TaxType="Sales">
      <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">4.00</TaxableAmount>
      <Amount Currency="USD">0.00</Amount>
      <Percent>8</Percent>
      <TaxGroupID Name="Sales tax">standard</TaxGroupID>
     </Tax>
     <TaxIncludedInPriceFlag>false</TaxIncludedInPriceFlag>
     <Disposal Method="ReturnToStock">
     </Disposal>
     <Reason>does not fit</Reason>
    </Return>
    <SequenceNumber>6</SequenceNumber>
   </LineItem>
   <LineItem>
    <Return ItemType="Stock">
     <POSIdentity>
      <POSItemID>tea</POSItemID>
     </POSIdentity>
     <ItemID>tea</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <Description TypeCode="Short">Item tea</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</ActualSalesUnitPrice>
     <ExtendedAmount Currency="USD">4.00</ExtendedAmount>
     <Quantity UnitOfMeasureCode="EA">1</Quantity>
     <Tax TaxType="Sales">
      <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">4.00</TaxableAmount>
      <Amount Currency="USD">0.00</Amount>
      <Percent>8</Percent>
      <TaxGroupID Name="Sales tax">standard</TaxGroupID>
     </Tax>
     <TaxIncludedInPriceFlag>false</TaxIncludedInPriceFlag>
     <Disposal Method="ReturnToStock">
     </Disposal>
     <Reason>does not fit</Reason>
    </Return>
    <SequenceNumber>7</SequenceNumber>
   </LineItem>
   <LineItem>
    <Return ItemType="Stock">
     <POSIdentity>
      <POSItemID>tea</POSItemID>
     </POSIdentity>
     <ItemID>tea</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <Description TypeCode="Short">Item tea</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</ActualSalesUnitPrice>
     <ExtendedAmount Currency="USD">4.00</ExtendedAmount>
     <Quantity UnitOfMeasureCode="EA">1</Quantity>
     <Tax TaxType="Sales">
      <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">4.00</TaxableAmount>
      <Amount Currency="USD">0.00</Amount>
      <Percent>8</Percent>
      <TaxGroupID Name="Sales tax">standard</TaxGroupID>
     </Tax>
     <TaxIncludedInPriceFlag>false</TaxIncludedInPriceFlag>
     <Disposal Method="ReturnToStock">
     </Disposal>
     <Reason>does not fit</Reason>
    </Return>
    <SequenceNumber>8</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tax TaxType="Sales">
     <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">1.98</TaxableAmount>
     <Amount Currency="USD">0.08</Amount>
     <Percent>4</Percent>
     <TaxGroupID Name="Sales tax">local</TaxGroupID>
    </Tax>
    <SequenceNumber>9</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="Cash" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
    </Tender>
    <SequenceNumber>10</SequenceNumber>
   </LineItem>
   <LineItem>
    <Rounding Currency="USD" RoundingDirection="Up">0.02</Rounding>
    <SequenceNumber>11</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="Cash" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
     <ForeignCurrency>
      <CurrencyCode>EUR</CurrencyCode>
      <OriginalFaceAmount Currency="EUR">4.00</OriginalFaceAmount>
      <ExchangeRate>1.25</ExchangeRate>
     </ForeignCurrency>
    </Tender>
    <SequenceNumber>12</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="Voucher" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
     <Voucher TypeCode="Voucher">
      <FaceValueAmount Currency="USD">10.00</FaceValueAmount>
      <SerialNumber>V-1</SerialNumber>
     </Voucher>
    </Tender>
    <SequenceNumber>13</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="Check" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
    </Tender>
    <SequenceNumber>14</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="Lanemesh:StoreCredit" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
     <Voucher TypeCode="Voucher">
      <SerialNumber>V-1</SerialNumber>
     </Voucher>
    </Tender>
    <SequenceNumber>15</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="CustomerAccount" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
     <StoreAccount>
      <AccountID>700</AccountID>
     </StoreAccount>
    </Tender>
    <SequenceNumber>16</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="GiftCard" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
     <GiftCard>
      <CardNumber>V-1</CardNumber>
      <CurrentBalance Currency="USD">21.04</CurrentBalance>
     </GiftCard>
    </Tender>
    <SequenceNumber>17</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="Lanemesh:Points" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
     <StoreAccount>
      <AccountID>700</AccountID>
     </StoreAccount>
    </Tender>
    <SequenceNumber>18</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="CreditDebit" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
    </Tender>
    <SequenceNumber>19</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="Lanemesh:Custom" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
     <TenderName xmlns="urn:lanemesh:poslog">Venmo</TenderName>
    </Tender>
    <SequenceNumber>20</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="FoodStamps" TypeCode="Sale">
     <Amount Currency="USD">5.00</Amount>
    </Tender>
    <SequenceNumber>21</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="CreditDebit" TypeCode="Sale">
     <Amount Currency="USD">2.00</Amount>
     <Authorization>
      <AuthorizationCode>000001</AuthorizationCode>
      <ReferenceNumber>t-1</ReferenceNumber>
     </Authorization>
     <Tip Currency="USD">0.30</Tip>
    </Tender>
    <SequenceNumber>22</SequenceNumber>
   </LineItem>
   <LineItem>
    <TenderChange TenderType="Cash">
     <Amount Currency="USD">1.00</Amount>
    </TenderChange>
    <SequenceNumber>23</SequenceNumber>
   </LineItem>
   <Total TotalType="TransactionGrossAmount" CurrencyCode="USD">1.98</Total>
   <Total TotalType="DiscountAmount" CurrencyCode="USD">0.00</Total>
   <Total TotalType="TransactionNetAmount" CurrencyCode="USD">1.98</Total>
   <Total TotalType="TransactionTaxAmount" CurrencyCode="USD">0.00</Total>
   <Total TotalType="TransactionTaxIncluded" CurrencyCode="USD">0.00</Total>
   <Total TotalType="TransactionGrandAmount" CurrencyCode="USD">1.98</Total>
   <Customer>
    <CustomerID>700</CustomerID>
   </Customer>
   <TransactionLink ReasonCode="Voided">
    <TransactionID>1-000002</TransactionID>
   </TransactionLink>
   <Reason>rung up twice</Reason>
  </RetailTransaction>
  <BusinessDayDate>2026-11-27</BusinessDayDate>
  <BeginDateTime>2026-11-27T05:00:00-05:00</BeginDateTime>
  <EndDateTime>2026-11-27T05:00:00-05:00</EndDateTime>
 </Transaction>
 <Transaction>
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>81</SequenceNumber>
  <OperatorID>102</OperatorID>
  <CurrencyCode>USD</CurrencyCode>
  <BeginDateTime>2026-11-27T05:00:00-05:00</BeginDateTime>
  <TenderControlTransaction>
   <TenderLoan TenderType="Cash">
    <Totals>
     <Amount Currency="USD">100.00</Amount>
    </Totals>
   </TenderLoan>
  </TenderControlTransaction>
 </Transaction>
 <Transaction>
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>83</SequenceNumber>
  <OperatorID>102</OperatorID>
  <BeginDateTime>2026-11-27T05:00:00-05:00</BeginDateTime>
  <ControlTransaction>
   <ReasonCode>change</ReasonCode>
   <NoSale>2026-11-27T05:00:00-05:00</NoSale>
  </ControlTransaction>
 </Transaction>
 <Transaction>
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>86</SequenceNumber>
  <OperatorID>102</OperatorID>
  <CurrencyCode>EUR</CurrencyCode>
  <BeginDateTime>2026-11-27T05:00:00-05:00</BeginDateTime>
  <TenderControlTransaction>
   <TenderPickup TenderType="Cash">
    <Totals TenderType="Cash">
     <Amount Currency="EUR">10.00</Amount>
    </Totals>
   </TenderPickup>
  </TenderControlTransaction>
 </Transaction>
 <Transaction>
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>87</SequenceNumber>
  <OperatorID>102</OperatorID>
  <CurrencyCode>USD</CurrencyCode>
  <BeginDateTime>2026-11-27T05:00:00-05:00</BeginDateTime>
  <TenderControlTransaction>
   <TillSettle>
    <TenderSummary>
     <Ending TenderType="Cash" Denomination="20.00">
      <Amount Currency="USD">60.00</Amount>
      <Count>3</Count>
     </Ending>
    </TenderSummary>
    <TenderSummary>
     <Ending TenderType="Cash" Denomination="0.25">
      <Amount Currency="USD">1.00</Amount>
      <Count>4</Count>
     </Ending>
    </TenderSummary>
    <TenderSummary>
     <Over TenderType="Cash">
      <Amount Currency="USD">0.50</Amount>
     </Over>
    </TenderSummary>
    <TenderSummary>
     <Ending TenderType="Cash" Denomination="10.00">
      <Amount Currency="EUR">10.00</Amount>
      <Count>1</Count>
     </Ending>
    </TenderSummary>
    <TenderSummary>
     <Short TenderType="Cash">
      <Amount Currency="EUR">5.00</Amount>
     </Short>
    </TenderSummary>
   </TillSettle>
  </TenderControlTransaction>
 </Transaction>
 <Transaction>
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>95</SequenceNumber>
  <OperatorID>102</OperatorID>
  <CurrencyCode>USD</CurrencyCode>
  <BeginDateTime>2026-11-27T05:00:00-05:00</BeginDateTime>
  <TenderControlTransaction>
   <TenderPickup TenderType="Cash">
    <Totals TenderType="Cash">
     <Amount Currency="USD">50.00</Amount>
     <Reason>stamps</Reason>
    </Totals>
   </TenderPickup>
  </TenderControlTransaction>
 </Transaction>
 <Transaction>
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>96</SequenceNumber>
  <OperatorID>102</OperatorID>
  <CurrencyCode>USD</CurrencyCode>
  <BeginDateTime>2026-11-27T05:00:00-05:00</BeginDateTime>
  <TenderControlTransaction>
   <PaidIn TenderType="Cash">
    <Amount Currency="USD">50.00</Amount>
    <Reason>stamps</Reason>
   </PaidIn>
  </TenderControlTransaction>
 </Transaction>
 <Transaction>
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>97</SequenceNumber>
  <OperatorID>102</OperatorID>
  <CurrencyCode>USD</CurrencyCode>
  <BeginDateTime>2026-11-27T05:00:00-05:00</BeginDateTime>
  <TenderControlTransaction>
   <PaidOut TenderType="Cash">
    <Amount Currency="USD">50.00</Amount>
    <Reason>stamps</Reason>
   </PaidOut>
  </TenderControlTransaction>
 </Transaction>
 <Transaction>
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>98</SequenceNumber>
  <OperatorID>102</OperatorID>
  <CurrencyCode>USD</CurrencyCode>
  <BeginDateTime>2026-11-27T05:00:00-05:00</BeginDateTime>
  <TenderControlTransaction>
   <PaidOut TenderType="Cash">
    <Amount Currency="USD">50.00</Amount>
    <Reason>stamps</Reason>
   </PaidOut>
  </TenderControlTransaction>
 </Transaction>
 <Transaction>
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>124</SequenceNumber>
  <OperatorID>102</OperatorID>
  <CurrencyCode>USD</CurrencyCode>
  <BeginDateTime>2026-11-27T15:30:00+05:30</BeginDateTime>
  <TenderControlTransaction>
   <PaidIn TenderType="Cash">
    <Amount Currency="USD">50.00</Amount>
    <Reason>stamps</Reason>
   </PaidIn>
  </TenderControlTransaction>
 </Transaction>
 <Transaction>
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>125</SequenceNumber>
  <OperatorID>102</OperatorID>
  <CurrencyCode>USD</CurrencyCode>
  <BeginDateTime>2026-11-27T15:30:00+05:30</BeginDateTime>
  <TenderControlTransaction>
   <PaidOut TenderType="Cash">
    <Amount Currency="USD">50.00</Amount>
    <Reason>stamps</Reason>
   </PaidOut>
  </TenderControlTransaction>
 </Transaction>
 <Transaction>
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>126</SequenceNumber>
  <OperatorID>102</OperatorID>
  <CurrencyCode>USD</CurrencyCode>
  <BeginDateTime>2026-11-27T15:30:00+05:30</BeginDateTime>
  <TenderControlTransaction>
   <TenderLoan TenderType="Cash">
    <Totals TenderType="Cash">
     <Amount Currency="USD">50.00</Amount>
     <Reason>stamps</Reason>
    </Totals>
   </TenderLoan>
  </TenderControlTransaction>
 </Transaction>
 <Transaction>
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>127</SequenceNumber>
  <OperatorID>102</OperatorID>
  <CurrencyCode>USD</CurrencyCode>
  <BeginDateTime>2026-11-27T15:30:00+05:30</BeginDateTime>
  <TenderControlTransaction>
   <TenderPickup TenderType="Cash">
    <Totals TenderType="Cash">
     <Amount Currency="USD">50.00</Amount>
     <Reason>stamps</Reason>
    </Totals>
   </TenderPickup>
  </TenderControlTransaction>
 </Transaction>
 <Transaction TypeCode="SaleTransaction">
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>130</SequenceNumber>
  <CurrencyCode>USD</CurrencyCode>
  <RetailTransaction TransactionStatus="Canceled">
   <LineItem>
    <Sale ItemType="Stock">
     <POSIdentity>
      <POSItemID>ham</POSItemID>
     </POSIdentity>
     <ItemID>ham</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <LotNumber>L7</LotNumber>
     <Description TypeCode="Short">Item ham</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="KGM">8.985</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="KGM">8.985</ActualSalesUnitPrice>
     <Quantity UnitOfMeasureCode="KGM">0.455</Quantity>
     <RetailPriceModifier MethodCode="PriceOverride">
      <SequenceNumber>1</SequenceNumber>
      <NewPrice Currency="USD" UnitOfMeasureCode="KGM">8.985</NewPrice>
      <ReasonCode>dented tin</ReasonCode>
     </RetailPriceModifier>
     <SerialNumber>S1</SerialNumber>
     <ItemLink>7</ItemLink>
     <TaxIncludedInPriceFlag>false</TaxIncludedInPriceFlag>
    </Sale>
    <SequenceNumber>1</SequenceNumber>
   </LineItem>
   <Reason>left the shop</Reason>
  </RetailTransaction>
  <BusinessDayDate>2026-11-27</BusinessDayDate>
  <BeginDateTime>2026-11-27T05:00:00-05:00</BeginDateTime>
  <EndDateTime>2026-11-27T05:00:00-05:00</EndDateTime>
 </Transaction>
 <Transaction TypeCode="ReturnTransaction">
  <BusinessUnit>
   <UnitID Name="Müller &amp; Söhne" TypeCode="RetailStore">0042</UnitID>
  </BusinessUnit>
  <WorkstationID TypeCode="POS">3</WorkstationID>
  <SequenceNumber>131</SequenceNumber>
  <TransactionID>1-000003</TransactionID>
  <OperatorID OperatorName="Ada" OperatorType="Cashier">101</OperatorID>
  <CurrencyCode>USD</CurrencyCode>
  <ReceiptDateTime>2026-11-27T05:00:00-05:00</ReceiptDateTime>
  <ReceiptNumber>1-000003</ReceiptNumber>
  <RetailTransaction TransactionStatus="Finished">
   <LineItem>
    <Return ItemType="Stock">
     <POSIdentity>
      <POSItemID>tea</POSItemID>
     </POSIdentity>
     <ItemID>tea</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <Description TypeCode="Short">Item tea</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</ActualSalesUnitPrice>
     <ExtendedAmount Currency="USD">1.93</ExtendedAmount>
     <ExtendedDiscountAmount Currency="USD">0.05</ExtendedDiscountAmount>
     <Quantity UnitOfMeasureCode="EA">1</Quantity>
     <RetailPriceModifier MethodCode="Promotion">
      <SequenceNumber>1</SequenceNumber>
      <Amount Currency="USD" Action="Subtract">0.05</Amount>
      <PromotionID>tv</PromotionID>
      <Description>Door-buster</Description>
     </RetailPriceModifier>
     <Tax TaxType="Sales">
      <TaxAuthority>State</TaxAuthority>
      <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">1.98</TaxableAmount>
      <Amount Currency="USD">0.08</Amount>
      <Percent>4</Percent>
     </Tax>
     <TransactionLink ReasonCode="Return">
      <TransactionID>1-000001</TransactionID>
      <LineItemSequenceNumber>2</LineItemSequenceNumber>
     </TransactionLink>
     <TaxIncludedInPriceFlag>false</TaxIncludedInPriceFlag>
     <Disposal Method="ReturnToStock">
     </Disposal>
     <Reason>does not fit</Reason>
    </Return>
    <SequenceNumber>4</SequenceNumber>
   </LineItem>
   <LineItem>
    <Return ItemType="Stock">
     <POSIdentity>
      <POSItemID>tea</POSItemID>
     </POSIdentity>
     <ItemID>tea</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <Description TypeCode="Short">Item tea</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</ActualSalesUnitPrice>
     <ExtendedAmount Currency="USD">1.93</ExtendedAmount>
     <ExtendedDiscountAmount Currency="USD">0.05</ExtendedDiscountAmount>
     <Quantity UnitOfMeasureCode="EA">1</Quantity>
     <RetailPriceModifier MethodCode="Promotion">
      <SequenceNumber>1</SequenceNumber>
      <Amount Currency="USD" Action="Subtract">0.05</Amount>
      <PromotionID>tv</PromotionID>
      <Description>Door-buster</Description>
     </RetailPriceModifier>
     <Tax TaxType="Sales">
      <TaxAuthority>State</TaxAuthority>
      <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">1.98</TaxableAmount>
      <Amount Currency="USD">0.08</Amount>
      <Percent>4</Percent>
     </Tax>
     <TransactionLink ReasonCode="Return">
      <TransactionID>1-000001</TransactionID>
      <LineItemSequenceNumber>2</LineItemSequenceNumber>
     </TransactionLink>
     <TaxIncludedInPriceFlag>false</TaxIncludedInPriceFlag>
     <Disposal Method="WriteOff">
     </Disposal>
     <Reason>does not fit</Reason>
    </Return>
    <SequenceNumber>5</SequenceNumber>
   </LineItem>
   <LineItem>
    <Return ItemType="Stock">
     <POSIdentity>
      <POSItemID>tea</POSItemID>
     </POSIdentity>
     <ItemID>tea</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <Description TypeCode="Short">Item tea</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</ActualSalesUnitPrice>
     <ExtendedAmount Currency="USD">1.93</ExtendedAmount>
     <ExtendedDiscountAmount Currency="USD">0.05</ExtendedDiscountAmount>
     <Quantity UnitOfMeasureCode="EA">1</Quantity>
     <RetailPriceModifier MethodCode="Promotion">
      <SequenceNumber>1</SequenceNumber>
      <Amount Currency="USD" Action="Subtract">0.05</Amount>
      <PromotionID>tv</PromotionID>
      <Description>Door-buster</Description>
     </RetailPriceModifier>
     <Tax TaxType="Sales">
      <TaxAuthority>State</TaxAuthority>
      <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">1.98</TaxableAmount>
      <Amount Currency="USD">0.08</Amount>
      <Percent>4</Percent>
     </Tax>
     <TaxIncludedInPriceFlag>false</TaxIncludedInPriceFlag>
     <Disposal Method="ReturnToStock">
     </Disposal>
     <Reason>does not fit</Reason>
    </Return>
    <SequenceNumber>6</SequenceNumber>
   </LineItem>
   <LineItem>
    <Return ItemType="Stock">
     <POSIdentity>
      <POSItemID>tea</POSItemID>
     </POSIdentity>
     <ItemID>tea</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <Description TypeCode="Short">Item tea</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</ActualSalesUnitPrice>
     <ExtendedAmount Currency="USD">4.00</ExtendedAmount>
     <Quantity UnitOfMeasureCode="EA">1</Quantity>
     <Tax TaxType="Sales">
      <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">4.00</TaxableAmount>
      <Amount Currency="USD">0.00</Amount>
      <Percent>8</Percent>
      <TaxGroupID Name="Sales tax">standard</TaxGroupID>
     </Tax>
     <TaxIncludedInPriceFlag>false</TaxIncludedInPriceFlag>
     <Disposal Method="ReturnToStock">
     </Disposal>
     <Reason>does not fit</Reason>
    </Return>
    <SequenceNumber>7</SequenceNumber>
   </LineItem>
   <LineItem>
    <Return ItemType="Stock">
     <POSIdentity>
      <POSItemID>tea</POSItemID>
     </POSIdentity>
     <ItemID>tea</ItemID>
     <MerchandiseHierarchy Level="Department">grocery</MerchandiseHierarchy>
     <Description TypeCode="Short">Item tea</Description>
     <RegularSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</RegularSalesUnitPrice>
     <ActualSalesUnitPrice Currency="USD" UnitOfMeasureCode="EA">4.00</ActualSalesUnitPrice>
     <ExtendedAmount Currency="USD">3.68</ExtendedAmount>
     <Quantity UnitOfMeasureCode="EA">1</Quantity>
     <Tax TaxType="Sales">
      <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">3.68</TaxableAmount>
      <Amount Currency="USD">0.00</Amount>
      <Percent>8</Percent>
      <TaxGroupID Name="Sales tax">standard</TaxGroupID>
     </Tax>
     <TaxIncludedInPriceFlag>false</TaxIncludedInPriceFlag>
     <Disposal Method="ReturnToStock">
     </Disposal>
     <Reason>does not fit</Reason>
    </Return>
    <SequenceNumber>8</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tax TaxType="Sales">
     <TaxableAmount Currency="USD" TaxIncludedInTaxableAmountFlag="false">1.98</TaxableAmount>
     <Amount Currency="USD">0.08</Amount>
     <Percent>4</Percent>
     <TaxGroupID Name="Sales tax">local</TaxGroupID>
    </Tax>
    <SequenceNumber>9</SequenceNumber>
   </LineItem>
   <LineItem>
    <Tender TenderType="Cash" TypeCode="Refund">
     <Amount Currency="USD">4.00</Amount>
    </Tender>
    <SequenceNumber>10</SequenceNumber>
   </LineItem>
   <LineItem>
    <TenderChange TenderType="Cash">
     <Amount Currency="USD">1.00</Amount>
    </TenderChange>
    <SequenceNumber>11</SequenceNumber>
   </LineItem>
   <Total TotalType="TransactionGrossAmount" CurrencyCode="USD">1.98</Total>
   <Total TotalType="DiscountAmount" CurrencyCode="USD">0.00</Total>
   <Total TotalType="TransactionNetAmount" CurrencyCode="USD">1.98</Total>
   <Total TotalType="TransactionTaxAmount" CurrencyCode="USD">0.00</Total>
   <Total TotalType="TransactionTaxIncluded" CurrencyCode="USD">0.00</Total>
   <Total TotalType="TransactionGrandAmount" CurrencyCode="USD">1.98</Total>
   <Customer>
    <CustomerID>700</CustomerID>
   </Customer>
  </RetailTransaction>
  <BusinessDayDate>2026-11-27</BusinessDayDate>
  <BeginDateTime>2026-11-27T05:00:00-05:00</BeginDateTime>
  <EndDateTime>2026-11-27T05:00:00-05:00</EndDateTime>
 </Transaction>
</POSLog>
